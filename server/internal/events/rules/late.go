package rules

import (
	"banyan/internal/condition"
	"banyan/model"
)

// FieldLate marks a finding that was made afterwards, from late events.
const FieldLate = "late"

// Span is the range of commit times of the events that arrived too late for a rule.
type Span struct {
	First, Last model.Time
	Since, Came model.Time // arrival times of the first and last of them
	Set         model.Time // when the rule was last changed
}

func (s *Span) add(e *condition.Subject, set model.Time) {
	if s.First == 0 {
		s.First = e.Committed
		s.Since = e.Key.Time()
		s.Set = set
	}
	s.First = min(s.First, e.Committed)
	s.Last = max(s.Last, e.Committed)
	s.Came = max(s.Came, e.Key.Time())
}

// Over returns the time up to which all groups have been expired and reported.
func (e *Engine) Over() model.Time { return e.now }

// Missed returns the span of a rule's late events since the last Settled.
func (e *Engine) Missed(id model.ContextID) Span {
	if r := e.byID[id]; r != nil {
		return r.missed
	}
	return Span{}
}

// Settled clears the span of late events, unless more have arrived since span was read.
func (e *Engine) Settled(id model.ContextID, span Span) {
	if r := e.byID[id]; r != nil && r.missed == span {
		r.missed = Span{}
	}
}

// changeTime returns the change time for a new rule, or 0 if the engine has no time yet.
func (e *Engine) changeTime() model.Time {
	if e.now == 0 {
		return 0
	}
	return e.now + model.Time(Slack)
}

// eventTime returns an event's time for rules: its commit time, but no later than its arrival, in
// case the origin's clock is ahead.
func eventTime(s *condition.Subject) model.Time { return min(s.Committed, s.Key.Time()) }

func isLate(s *condition.Subject) bool { return s.Key.Time() > s.Committed+model.Time(Slack) }

// recent holds the time of each group's latest Then or Unless event. It detects events that arrive
// out of order, for example from another node. It keeps two generations of entries, and starts a
// new one every Slack.
type recent struct {
	now, before           map[string]model.Time
	bytesNow, bytesBefore int // sizes of the two maps
	since                 model.Time
}

// add records an event and returns the change in size, in bytes.
func (r *recent) add(key []byte, at model.Time) (bytes int) {
	if r.now == nil || at > r.since+model.Time(Slack) {
		bytes = -r.bytesBefore
		r.now, r.before, r.since = map[string]model.Time{}, r.now, at
		r.bytesNow, r.bytesBefore = 0, r.bytesNow
	}
	before, known := r.now[string(key)]
	if !known {
		r.bytesNow += valueBytes + len(key)
		bytes += valueBytes + len(key)
	}
	r.now[string(key)] = max(before, at)
	return bytes
}

func (r *recent) after(key []byte, at model.Time) bool {
	return r.now[string(key)] > at || r.before[string(key)] > at
}
