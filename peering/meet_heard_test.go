package peering

import (
	"testing"

	"banyan/internal/testing/waittest"
)

// TestShortSessionIsRemembered checks that a session that starts and ends between two status checks
// of its link still counts. The provider's next epoch is judged by when that session was last heard
// from.
func TestShortSessionIsRemembered(t *testing.T) {
	known := pins{}
	hq, berlin := newLinked(t, "hq", known), newLinked(t, "berlin", known)
	berlin.put("/a")
	hq.hub.Reconcile([]LinkConfig{consume(hq, berlin, false)})
	berlin.hub.Reconcile([]LinkConfig{provide(berlin, hq, true, hq.address)})
	waittest.Until(t, "the value is there", hq.reads("/m/a:interval", "1s good"))
	hq.hub.mu.Lock()
	l := hq.hub.links["down"].link
	hq.hub.mu.Unlock()
	l.mu.Lock()
	l.feeds[0].session, l.feeds[0].status.Heard, l.status.Heard = nil, 0, 0 // as if no status check ran during the session
	l.mu.Unlock()
	berlin.hub.Reconcile([]LinkConfig{off(provide(berlin, hq, true, hq.address))})
	waittest.Until(t, "it is stale", hq.reads("/m/a:interval", "1s uncertain/stale"))
	if s, _ := hq.hub.Status("down"); s.Heard == 0 {
		t.Error("it is not known when the provider was last heard of")
	}
}
