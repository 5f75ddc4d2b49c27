package rest

import (
	"bytes"
	"context"
	"encoding/json"
	"errors"
	"net/http"
	"strconv"
	"sync"
	"time"

	"github.com/danielgtaylor/huma/v2"
	"github.com/danielgtaylor/huma/v2/adapters/humago"
)

// writeTimeout is how long a write may block before the client is disconnected. finalWriteTimeout is the
// same for the final error event.
const (
	writeTimeout      = 20 * time.Second
	finalWriteTimeout = 250 * time.Millisecond
)

// writeChunkBytes is the approximate size of one write. Small writes let a slow client make
// progress before the deadline.
const writeChunkBytes = 64 << 10

// retryAfter is the reconnection delay sent to browsers, in milliseconds.
const retryAfter = 2000

// eventType describes one event type of a stream: its name, the schema of its data, and the description
// of its ID, if it has one.
type eventType struct{ name, data, id string }

// eventStream documents a stream as an array of its events.
func eventStream(types ...eventType) *huma.Response {
	list := &huma.Schema{Type: huma.TypeArray, Description: "A sequence of server-sent events. Each data field is one line of JSON.", Items: &huma.Schema{}}
	for _, t := range types {
		event := &huma.Schema{
			Type: huma.TypeObject, Title: "Event " + t.name, Required: []string{"event", "data"},
			Properties: map[string]*huma.Schema{
				"event": {Type: huma.TypeString, Enum: []any{t.name}, Description: "The event type."},
				"data":  {Ref: "#/components/schemas/" + t.data},
			},
		}
		if t.id != "" {
			event.Properties["id"] = &huma.Schema{Type: huma.TypeString, Description: t.id}
			event.Required = []string{"event", "id", "data"}
		}
		list.Items.OneOf = append(list.Items.OneOf, event)
	}
	return &huma.Response{Description: "The events.", Content: map[string]*huma.MediaType{"text/event-stream": {Schema: list}}}
}

// stream responds with the events that produce sends, until it returns or the client disconnects.
// An error before the first event becomes an ordinary problem response. If numbered is true, events
// get sequential IDs instead of their own.
func (h *Handler) stream(ctx context.Context, numbered bool, produce func(context.Context, *eventWriter) error) *huma.StreamResponse {
	return &huma.StreamResponse{Body: func(humaCtx huma.Context) {
		_, w := humago.Unwrap(humaCtx)
		s := &eventWriter{w: w, control: http.NewResponseController(w), timeout: writeTimeout, numbered: numbered}
		ctx, cancel := context.WithCancel(ctx)
		var heartbeats sync.WaitGroup
		heartbeats.Go(func() {
			if s.runHeartbeat(ctx, h.cfg.Heartbeat) != nil {
				cancel()
			}
		})
		err := streamError(ctx, produce(ctx, s))
		cancel()
		heartbeats.Wait()
		switch {
		case err == nil:
		case s.sent == 0:
			problemOf(err).write(w)
		default:
			s.timeout = finalWriteTimeout
			_ = s.send(sentEvent{name: "problem", data: problemOf(err)}) // the client may have disconnected
		}
	}}
}

// streamError returns the error to report at the end of a streamed response. It is nil if the
// client disconnected. If the context was cancelled with a cause, such as a node shutdown, it is
// that cause.
func streamError(ctx context.Context, err error) error {
	cause := context.Cause(ctx)
	switch {
	case err == nil || cause == nil:
		return err
	case errors.Is(cause, context.Canceled):
		return nil
	}
	return cause
}

// sentEvent is one server-sent event. An event without a name carries only its ID, from which a
// client can resume.
type sentEvent struct {
	name, id string
	data     any
}

// eventWriter writes server-sent events.
type eventWriter struct {
	w        http.ResponseWriter
	control  *http.ResponseController
	timeout  time.Duration // timeout of one write
	numbered bool          // event IDs count from 1

	mu     sync.Mutex // guards writes and the fields below
	sent   uint64
	last   time.Time // time of the last write
	buffer bytes.Buffer
}

// send writes events. The first call starts the response.
func (s *eventWriter) send(events ...sentEvent) error {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.buffer.Reset()
	if s.sent == 0 {
		s.w.Header().Set("Content-Type", "text/event-stream")
		s.w.Header().Set("X-Accel-Buffering", "no") // stops nginx from buffering the events
		s.buffer.WriteString("retry: " + strconv.Itoa(retryAfter) + "\n\n")
	}
	for _, e := range events {
		s.sent++
		if s.numbered {
			e.id = strconv.FormatUint(s.sent, 10)
		}
		if e.name != "" {
			s.buffer.WriteString("event: " + e.name + "\n")
		}
		if e.id != "" {
			s.buffer.WriteString("id: " + e.id + "\n")
		}
		if e.name != "" {
			s.buffer.WriteString("data: ")
			if err := json.NewEncoder(&s.buffer).Encode(e.data); err != nil { // one line, including the newline
				return err
			}
		}
		s.buffer.WriteByte('\n')
		if s.buffer.Len() >= writeChunkBytes {
			if err := s.flush(); err != nil {
				return err
			}
			s.buffer.Reset()
		}
	}
	return s.flush()
}

// runHeartbeat sends heartbeat comments while the stream is idle, until ctx ends or a write fails.
func (s *eventWriter) runHeartbeat(ctx context.Context, every time.Duration) error {
	timer := time.NewTimer(every)
	defer timer.Stop()
	for {
		select {
		case <-timer.C:
			next, err := s.heartbeatIfIdle(every)
			if err != nil {
				return err
			}
			timer.Reset(next)
		case <-ctx.Done():
			return nil
		}
	}
}

// heartbeatIfIdle sends a heartbeat if the stream has been idle for the interval, and returns when
// to check again.
func (s *eventWriter) heartbeatIfIdle(every time.Duration) (next time.Duration, err error) {
	s.mu.Lock()
	defer s.mu.Unlock()
	if s.sent == 0 {
		return every, nil
	}
	if left := every - time.Since(s.last); left > 0 {
		return left, nil
	}
	s.buffer.Reset()
	s.buffer.WriteString(": alive\n\n")
	return every, s.flush()
}

func (s *eventWriter) flush() error {
	s.last = time.Now()
	// Writers without deadlines, as in tests, cannot stall.
	_ = s.control.SetWriteDeadline(time.Now().Add(s.timeout))
	if _, err := s.w.Write(s.buffer.Bytes()); err != nil {
		return err
	}
	return s.control.Flush()
}
