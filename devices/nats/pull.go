package nats

import (
	"context"
	"encoding/json"
	"fmt"
	"strconv"
	"strings"
	"time"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices/internal/consumer"
)

const (
	// pullWait is how long the server collects a batch, and so the delay of a single message.
	pullWait  = 250 * time.Millisecond
	pullBytes = 2 << 20
	// maxSilence is how long a server may take to end a pull.
	maxSilence = 5 * time.Second
)

// message is a delivery, with what its reply subject says about it.
type message struct {
	*nats.Msg
	ackPrefix  string // the reply subject without its numbers
	deliveries uint64
	at         sequences
	time       int64 // when the stream stored it, in Unix nanoseconds
}

// parseReply reads PREFIX.DELIVERIES.STREAM-SEQUENCE.CONSUMER-SEQUENCE.TIME.PENDING. The prefix has
// four tokens, or six with a domain and an account; then more may follow. Unlike Msg.Metadata, it
// does not allocate.
func parseReply(reply string) (m message, ok bool) {
	prefixTokens := 4
	if strings.Count(reply, ".") > 8 {
		prefixTokens = 6
	}
	rest := reply
	for range prefixTokens {
		_, rest, _ = strings.Cut(rest, ".")
	}
	m.ackPrefix = reply[:len(reply)-len(rest)]

	var numbers [4]uint64
	for i := range numbers {
		token, after, _ := strings.Cut(rest, ".")
		n, err := strconv.ParseUint(token, 10, 63)
		if err != nil {
			return m, false
		}
		numbers[i], rest = n, after
	}
	m.deliveries = numbers[0]
	m.at = sequences{Stream: numbers[1], Consumer: numbers[2]}
	m.time = int64(numbers[3])
	return m, strings.HasPrefix(reply, "$JS.ACK.")
}

type pullRequest struct {
	Batch    int           `json:"batch"`
	MaxBytes int           `json:"max_bytes,omitempty"`
	Expires  time.Duration `json:"expires"`
}

// puller fetches batches. The library's Fetch limits either their number or their bytes, and its
// Consume prefetches messages, whose ack wait would run out behind a slow disk.
type puller struct {
	conn           *nats.Conn
	subject, inbox string
	request        pullRequest
	arrived        chan *nats.Msg

	pulls     int
	oversized bool // the next message alone exceeds request.MaxBytes
	messages  []message
}

func newPuller(conn *nats.Conn, group *jetstream.ConsumerInfo) (*puller, error) {
	p := &puller{
		conn: conn, subject: "$JS.API.CONSUMER.MSG.NEXT." + group.Stream + "." + group.Name, inbox: conn.NewInbox() + ".",
		arrived: make(chan *nats.Msg, 2*consumer.MaxRecords),
		request: pullRequest{
			Batch:    capAt(capAt(consumer.MaxRecords, group.Config.MaxRequestBatch), group.Config.MaxAckPending),
			MaxBytes: capAt(pullBytes, group.Config.MaxRequestMaxBytes),
			Expires:  capAt(pullWait, group.Config.MaxRequestExpires),
		},
	}
	_, err := conn.ChanSubscribe(p.inbox+"*", p.arrived)
	return p, err
}

// pull returns the next messages, if any. The next call overwrites them.
func (p *puller) pull(ctx context.Context) ([]message, error) {
	request := p.request
	if p.oversized {
		request.Batch = 1
		request.MaxBytes = 0
		p.oversized = false
	}
	p.pulls++
	reply := p.inbox + strconv.Itoa(p.pulls)
	body, _ := json.Marshal(request) // numbers always encode
	if err := p.conn.PublishRequest(p.subject, reply, body); err != nil {
		return nil, err
	}

	ctx, cancel := consumer.Graceful(ctx) // messages in flight would otherwise wait for redelivery
	defer cancel()
	clear(p.messages)
	p.messages = p.messages[:0]
	for bytes := 0; len(p.messages) < request.Batch && bytes < p.request.MaxBytes; {
		next, err := p.next(ctx)
		if err != nil {
			return p.messages, err
		}
		if m, isDelivery := parseReply(next.Reply); isDelivery {
			m.Msg = next
			p.messages = append(p.messages, m)
			bytes += next.Size()
		} else if next.Subject == reply { // and not the end of an earlier pull
			return p.messages, p.end(next.Header.Get("Status"), next.Header.Get("Description"))
		}
	}
	return p.messages, nil
}

func (p *puller) next(ctx context.Context) (*nats.Msg, error) {
	if len(p.arrived) > 0 { // saves a timer
		return <-p.arrived, nil
	}
	select {
	case m := <-p.arrived:
		return m, nil
	case <-time.After(maxSilence):
		return nil, context.DeadlineExceeded
	case <-ctx.Done():
		return nil, ctx.Err()
	}
}

// end interprets the status with which the server ends a pull.
func (p *puller) end(status, description string) error {
	switch {
	case status == "408", description == "Batch Completed", description == "Leadership Change":
		return nil
	case description == "Message Size Exceeds MaxBytes":
		p.oversized = len(p.messages) == 0
		return nil
	case status == "503":
		description = "the consumer is gone, or has no leader"
	}
	return fmt.Errorf("the server ended a pull: %.10s %.200s", status, description)
}
