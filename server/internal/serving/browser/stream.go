package browser

import (
	"bytes"
	"context"
	"encoding/json"
	"net/http"
	"strings"
)

// maxProblem bounds the problem document of a refused stream.
const maxProblem = 64 << 10

const notAStream = `{"status":400,"kind":"invalid","detail":"this URL does not answer with an event stream"}`

// stream is the ResponseWriter of one request on a connection. It forwards whole events, each
// with the added field "stream: KEY". A refusal becomes a "problem" event, and "end" comes last.
type stream struct {
	key    string
	frames chan<- []byte
	done   <-chan struct{}
	cancel context.CancelFunc
	header http.Header
	held   []byte // the beginning of an event, or a problem document
}

var _ http.Flusher = (*stream)(nil)

// Header implements http.ResponseWriter.
func (s *stream) Header() http.Header { return s.header }

// WriteHeader does nothing: a problem document repeats the status.
func (*stream) WriteHeader(int) {}

// Flush does nothing: Write forwards every complete event.
func (*stream) Flush() {}

func (s *stream) is(contentType string) bool {
	return strings.HasPrefix(s.header.Get("Content-Type"), contentType)
}

// Write forwards the events that p completes.
func (s *stream) Write(p []byte) (int, error) {
	if s.is("application/problem+json") && len(s.held)+len(p) <= maxProblem {
		s.held = append(s.held, p...)
		return len(p), nil
	}
	if !s.is("text/event-stream") {
		return len(p), nil // discarded; finish reports a problem
	}
	var frame []byte
	rest := append(s.held, p...) //nolint:gocritic // held is replaced below
	for {
		event, after, complete := bytes.Cut(rest, []byte("\n\n"))
		if !complete {
			break
		}
		frame, rest = s.tag(frame, event), after
	}
	s.held = bytes.Clone(rest)
	return len(p), s.send(frame)
}

// tag appends an event to a frame, with the field that names its stream.
func (s *stream) tag(frame, event []byte) []byte {
	frame = append(frame, "stream: "+s.key+"\n"...)
	return append(append(frame, event...), "\n\n"...)
}

func (s *stream) send(frame []byte) error {
	if len(frame) == 0 {
		return nil
	}
	select {
	case s.frames <- frame:
		return nil
	case <-s.done:
		return context.Canceled
	}
}

// finish tells the page that the stream has ended, and why if it never began.
func (s *stream) finish() {
	var frame []byte
	if !s.is("text/event-stream") {
		problem := bytes.NewBufferString("event: problem\ndata: ")
		if json.Compact(problem, s.held) != nil {
			problem.WriteString(notAStream)
		}
		frame = s.tag(frame, problem.Bytes())
	}
	_ = s.send(s.tag(frame, []byte("event: end"))) // the page has closed it, or has gone
}
