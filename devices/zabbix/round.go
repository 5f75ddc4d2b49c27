package zabbix

import (
	"context"
	"errors"
	"fmt"
	"strings"
	"time"
	"unicode"

	"banyan/devices"
	"banyan/internal/text/charset"
	"banyan/model"
)

// maxPollBytes limits the replies of one poll.
const maxPollBytes = 32 << 20

// round is one poll. It requests each key once.
type round struct {
	agent         *agent
	secrets       secrets
	host          string
	builtin       bool // the profile is a default one, whose keys hold no password
	replies       map[string]*reply
	bytes         int
	before, after map[string]counter
	failed        error // the agent has stopped answering, and no more is requested
	undecodable   bool  // a reply was not valid in the encoding
	problems      []string
	causes        [][2]string // the key and the error of each problem
	moreProblems  int
	documents     documents
}

type reply struct {
	text string
	err  error
	at   time.Time
}

func now() model.Time { return model.TimeOf(time.Now()) }

// ping checks that the agent answers. A refusal is an answer too.
func (r *round) ping(ctx context.Context) error {
	var refused *refusal
	if _, err := r.agent.get(ctx, "agent.ping"); err != nil && !errors.As(err, &refused) {
		return err
	}
	devices.PaceOf(ctx).Answered()
	return nil
}

// get requests a key. If that fails, a ping decides whether the key or the agent is at fault.
func (r *round) get(ctx context.Context, key string) *reply {
	if known := r.replies[key]; known != nil {
		return known
	}
	got := &reply{err: r.failed, at: time.Now()}
	if got.err == nil && r.bytes > maxPollBytes {
		got.err = fmt.Errorf("the replies of this poll exceed %d bytes", maxPollBytes)
	}
	if got.err != nil {
		return got
	}
	request, cancel := ctx, context.CancelFunc(func() {})
	if deadline, limited := ctx.Deadline(); limited {
		request, cancel = context.WithTimeout(context.WithoutCancel(ctx), time.Until(deadline))
		defer context.AfterFunc(ctx, cancel)()
	}
	defer cancel()
	resume := devices.PaceOf(ctx).Pause() // a slow key must not end the poll
	got.text, got.err = r.agent.get(request, key)
	got.at = time.Now()
	text, ok := charset.Decode(got.text, r.agent.encoding)
	got.text, r.undecodable = text, r.undecodable || !ok
	resume()
	if refused := (*refusal)(nil); got.err != nil && !errors.As(got.err, &refused) {
		r.failed = r.ping(ctx)
	} else {
		devices.PaceOf(ctx).Answered()
	}
	r.replies[key], r.bytes = got, r.bytes+len(got.text)
	return got
}

// getKey expands and requests a key of the profile. It also returns the key as it was sent.
func (r *round) getKey(ctx context.Context, k key, macros map[string]string) (string, *reply) {
	if k.host != "" {
		k.host = r.host
	}
	sent, err := k.expand(macros, r.secrets)
	if err != nil {
		return "", &reply{err: err, at: time.Now()}
	}
	return sent, r.get(ctx, sent)
}

// printable shortens a text from the agent, and replaces its control characters.
func printable(text string) string {
	return strings.Map(func(c rune) rune {
		if unicode.IsControl(c) {
			return ' '
		}
		return c
	}, fmt.Sprintf("%.200s", text))
}

// place publishes rows, unless the agent has failed while they were read.
func (r *round) place(ctx context.Context, publish devices.Publisher, placed *devices.Rows, rows []devices.Row, values [][]devices.Update) error {
	if r.failed != nil {
		return r.failed
	}
	defer devices.PaceOf(ctx).Pause()()
	to, err := placed.Place(publish, rows)
	for i := range to {
		to[i].Publish(values[i])
	}
	return err
}
