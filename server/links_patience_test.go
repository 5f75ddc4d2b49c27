package server

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/events/search"
)

// TestPatienceIsForOneConnection checks that requests that timed out before a link was cut do not
// count towards the circuit breaker after it reconnects.
func TestPatienceIsForOneConnection(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/links/berlin:state", is("up good"))
	p, now := &hq.searcher.Patience, time.Now()
	for range search.MostSilent {
		now = now.Add(2 * search.LeastWaited)
		p.Learn("berlin", model.Errorf(model.KindTimeout, "the deadline passed"), search.LeastWaited, now)
	}
	if p.Lost("berlin", now) == nil {
		t.Fatal("it is asked without end")
	}
	berlin.stop()
	hq.waits("/links/berlin:state", func(v string) bool { return v != "up good" })
	if err := p.Lost("berlin", now); err != nil {
		t.Errorf("after the link was cut: %v", err)
	}
}
