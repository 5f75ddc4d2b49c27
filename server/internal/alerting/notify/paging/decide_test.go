package paging

import (
	"testing"
	"time"
)

func (s *story) because(id string, want Decision) {
	s.Helper()
	if got := s.Decide(s.Entry(id), s.now); got != want {
		s.Errorf("%s: got %+v, want %+v", id, got, want)
	}
	if want.Reason.Text() == string(want.Reason) {
		s.Errorf("the reason %s has no text", want.Reason)
	}
}

func TestEveryDecisionHasItsReason(t *testing.T) {
	t.Parallel()
	s := newStory(t, "escalate=10m boss", "repeat=1h")
	s.set("a")
	s.set("shelved", silenced)
	s.set("window", func(o *Observation) { o.Silenced = ReasonMaintenance })
	s.set("handled", silenced, acknowledged)
	s.set("behind", behind("a"))
	s.set("stale", unknown, func(o *Observation) { o.Stale = true })
	s.because("a", send("raised", ReasonNew))
	s.because("shelved", nothing(ReasonShelved))
	s.because("window", nothing(ReasonMaintenance))
	s.because("handled", nothing(ReasonHandled))
	s.because("behind", nothing(ReasonRootCause))
	s.because("stale", nothing(ReasonUnconfirmed))

	s.set("stale", cleared)
	s.set("window", cleared, audible)
	s.expect(time.Second, "1 ops raised a")
	s.restart("a", "shelved", "window", "handled", "behind", "stale")
	s.because("a", nothing(ReasonUpToDate))
	s.because("window", nothing(ReasonMaintenance))

	s.now = s.now.Add(time.Hour)
	s.because("a", send("escalated", ReasonUnattended))
	s.set("a", acknowledged)
	s.because("a", send("acknowledged", ReasonAcknowledged))
	s.expect(time.Second, "1 ops acknowledged a")
	s.because("a", nothing(ReasonAcknowledged))

	s.set("a", critical, func(o *Observation) { o.Alert.AcknowledgedBy = "" })
	s.because("a", send("raised", ReasonWorse))
	s.policy.OnDuty = func(time.Time) bool { return false }
	s.because("a", nothing(ReasonOffDuty))
	s.set("a", cleared)
	s.because("a", send("resolved", ReasonEnded))
	s.Scan(s.now)
	s.because("behind", nothing(ReasonAwaitingInput))
}
