package paging

import (
	"slices"

	"banyan/internal/fault"
)

// escalates reports whether the alert is subject to escalation now.
func (e *Entry) escalates(s Situation) bool { return !e.acknowledged() && !e.held() && s.OnDuty }

func (e *Entry) escalationDue(s Situation) bool {
	return e.escalates(s) && e.isTimeFor(e.Sent.Steps, s)
}

func (e *Entry) isTimeFor(step int, s Situation) bool {
	return step < len(s.Steps) && s.Now.Sub(e.Sent.First) >= s.Steps[step].After
}

// stepReachesNobody reports whether the latest step has reached nobody, so that the next one should
// be sent at once.
func (e *Entry) stepReachesNobody(s Situation) bool {
	if s.Unreached == nil || fault.Planted(fault.EmptyStepIsAwaited) {
		return false
	}
	if !e.escalates(s) || e.Sent.Steps >= len(s.Steps) {
		return false
	}

	targets := s.Channels
	if e.Sent.Steps > 0 {
		targets = []string{s.Steps[e.Sent.Steps-1].Channel}
	}
	if s.Steps[e.Sent.Steps].Channel == s.Fallback { // it gets a copy anyway
		targets = include(targets, s.Fallback)
	}
	return !slices.ContainsFunc(targets, func(target string) bool {
		asked := latestFor(e.Sent.Channels, target)
		return asked == "" || !s.Unreached(RecipientOf(asked), e.Alert.ID)
	})
}

// markEscalated reports the latest step to Tracker.Escalated, but not before the first step is due.
// That call may run a corrective action on equipment, so skipping a step must not bring it forward.
func (t *Tracker) markEscalated(e *Entry, s Situation) {
	if !e.Sent.Unmarked || !e.escalates(s) || !e.isTimeFor(0, s) {
		return
	}

	e.Sent.Unmarked = false
	t.markDirty(e)
	if step := min(e.Sent.Steps, len(s.Steps)); step > 0 && t.Escalated != nil {
		t.Escalated(e.Alert.ID, s.Steps[step-1].Channel)
	}
}
