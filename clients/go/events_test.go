package banyan

import (
	"errors"
	"io"
	"net/http"
	"slices"
	"testing"
	"testing/synctest"
	"time"
)

// watched reads what write sends, and returns the events and how it ended.
func watched(write func(*io.PipeWriter), take func()) (events []string, err error) {
	body, from := io.Pipe()
	go write(from)
	err = Events(&http.Response{StatusCode: http.StatusOK, Body: body}, func(event string, _ Readings) error {
		events = append(events, event)
		take()
		return nil
	})
	return events, err
}

func say(to io.Writer, text string) { _, _ = io.WriteString(to, text) }

// TestSilentStreamIsDead checks that a stream with regular keep-alives continues however slow its
// reader is, and that a silent one ends.
func TestSilentStreamIsDead(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		began := time.Now()
		events, err := watched(func(to *io.PipeWriter) {
			say(to, "event: snapshot\ndata: {\"readings\":[]}\n\n")
			for range 20 {
				time.Sleep(15 * time.Second)
				say(to, ": alive\n\n")
			}
			say(to, "event: change\ndata: {\"readings\":[]}\n\n")
		}, func() { time.Sleep(2 * time.Minute) })
		if !errors.Is(err, ErrSilent) || !slices.Equal(events, []string{"snapshot", "change"}) {
			t.Errorf("%v, %v", events, err)
		}
		if lasted := time.Since(began); lasted < 5*time.Minute+idleTimeout || lasted > 10*time.Minute {
			t.Errorf("it ended after %s", lasted)
		}
	})
}

// TestStreamThatBreaks checks that a stream that breaks mid-line ends with the error, not with a
// partial event.
func TestStreamThatBreaks(t *testing.T) {
	broken := errors.New("connection reset")
	events, err := watched(func(to *io.PipeWriter) {
		say(to, "event: snapshot\ndata: {\"readings\":[]}\n\nevent: change\ndata: {\"readings\":[{\"pa")
		_ = to.CloseWithError(broken)
	}, func() {})
	if !errors.Is(err, broken) || !slices.Equal(events, []string{"snapshot"}) {
		t.Errorf("%v, %v", events, err)
	}
}
