package peering

import (
	"testing"
	"time"

	"banyan/model"
	"banyan/pki"
)

func TestLinksAreAwaitedWhileOthersReturn(t *testing.T) {
	const timeout = 20 * time.Second
	var r reconnects
	now := 100 * second
	expect := func(after time.Duration, want bool) {
		t.Helper()
		if now += model.Time(after); r.inProgress(now, timeout) != want {
			t.Fatalf("%s after the start, waiting is %v", time.Duration(now-100*second), !want)
		}
	}

	r.begin(now)
	expect(timeout-time.Second, true)
	expect(time.Second, false)

	for time.Duration(now-100*second) < RestartGrace-timeout {
		r.latest.Store(int64(now))
		expect(timeout/2, true)
	}
	r.latest.Store(int64(now + model.Time(timeout)))
	expect(timeout, false)
}

// An alert that has waited may be judged before it has read that the link is up.
func TestLinkThatHasJustReturnedIsStillExcused(t *testing.T) {
	l := &link{hub: &Hub{}, cfg: LinkConfig{Role: pki.RoleConsumer}}
	l.hub.reconnects.begin(second)
	if l.returning(2 * second) {
		t.Error("a link that has never worked is awaited")
	}

	l.heard = second
	l.noteUp(5 * second)
	l.noteUp(9 * second)
	if !l.returning(6*second) || l.returning(5*second+model.Time(graceSettle)) {
		t.Errorf("the excuse must last for %s after the first return", graceSettle)
	}
}
