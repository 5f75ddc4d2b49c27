package browser

import (
	"net/http"
	"testing"
)

// TestEventsStayWhole: wherever a handler splits its writes, no other stream can get in between.
func TestEventsStayWhole(t *testing.T) {
	const written = "id: 1\ndata: {}\n\n: alive\n\n"
	const want = "stream: k\nid: 1\ndata: {}\n\nstream: k\n: alive\n\nstream: k\nevent: end\n\n"
	for cut := range len(written) {
		frames := make(chan []byte, 3)
		s := &stream{key: "k", frames: frames, header: http.Header{"Content-Type": {"text/event-stream"}}}
		for _, part := range []string{written[:cut], written[cut:]} {
			if _, err := s.Write([]byte(part)); err != nil {
				t.Fatal(err)
			}
		}
		s.finish()
		close(frames)
		got := ""
		for frame := range frames {
			if got += string(frame); got[len(got)-2:] != "\n\n" {
				t.Errorf("cut at %d: a frame ends within an event: %q", cut, frame)
			}
		}
		if got != want {
			t.Errorf("cut at %d: got %q", cut, got)
		}
	}
}
