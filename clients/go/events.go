package banyan

import (
	"bufio"
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"io"
	"net/http"
	"strings"
	"time"
)

// maxEvent bounds one event, in bytes. It may hold a thousand readings, each of which can be a table.
const maxEvent = 64 << 20

// idleTimeout is how long a stream may deliver nothing. A node sends a heartbeat every 15 s.
const idleTimeout = 45 * time.Second

// ErrSilent is returned by Events if nothing arrived for 45 s: the connection is dead, although it
// was not closed.
var ErrSilent = errors.New("nothing came for " + idleTimeout.String() + ", and the stream is taken for dead")

// Token sends a token with each request.
func Token(token string) RequestEditorFn {
	return func(_ context.Context, request *http.Request) error {
		request.Header.Set("Authorization", "Bearer "+token)
		return nil
	}
}

// Error returns the problem's detail, or else its title, followed by the hint if there is one.
func (p *Problem) Error() string {
	text := p.Title
	if p.Detail != nil {
		text = *p.Detail
	}
	if p.Remedy != nil {
		text += " (" + *p.Remedy + ")"
	}
	return text
}

// Events calls take with each event of a watch. First come "snapshot" events with the current
// readings, the last of them marked complete, and then "change" events.
//
// It returns nil when the stream ends, take's error, ErrSilent, or the *Problem with which the node
// refused or ended the stream. After an interruption, watch again: the new snapshot makes up for what
// was missed.
func Events(response *http.Response, take func(event string, readings Readings) error) error {
	defer func() { _ = response.Body.Close() }()
	if response.StatusCode != http.StatusOK {
		problem := &Problem{}
		if err := json.NewDecoder(io.LimitReader(response.Body, maxEvent)).Decode(problem); err != nil {
			return errors.New(response.Status)
		}
		return problem
	}
	lines := bufio.NewScanner(idleTimeoutReader{response.Body})
	lines.Buffer(nil, maxEvent)
	lines.Split(completeLines)
	event := ""
	for lines.Scan() {
		field, value, _ := strings.Cut(lines.Text(), ": ")
		switch {
		case field == "event":
			event = value
		case field == "data" && event == "problem":
			problem := &Problem{}
			if err := json.Unmarshal([]byte(value), problem); err != nil {
				return err
			}
			return problem
		case field == "data":
			var readings Readings
			if err := json.Unmarshal([]byte(value), &readings); err != nil {
				return err
			}
			if err := take(event, readings); err != nil {
				return err
			}
		}
	}
	return lines.Err()
}

// completeLines is a bufio.SplitFunc that drops an unterminated last line, since that was cut off.
func completeLines(data []byte, atEOF bool) (advance int, line []byte, err error) {
	if end := bytes.IndexByte(data, '\n'); end >= 0 {
		return end + 1, bytes.TrimSuffix(data[:end], []byte("\r")), nil
	}
	if atEOF {
		return len(data), nil, nil
	}
	return 0, nil, nil
}

// idleTimeoutReader closes a stream if one Read waits for idleTimeout. The time that the caller spends
// between reads does not count.
type idleTimeoutReader struct{ body io.ReadCloser }

func (h idleTimeoutReader) Read(p []byte) (int, error) {
	dead := time.AfterFunc(idleTimeout, func() { _ = h.body.Close() })
	n, err := h.body.Read(p)
	if !dead.Stop() && err != nil {
		err = ErrSilent
	}
	return n, err
}
