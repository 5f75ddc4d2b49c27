package lifecycle

import (
	"time"

	"banyan/model"
)

// clockStep is how far the clock can be set back without restarting the timers.
const clockStep = model.Time(time.Minute)

// followClock restarts the timers that began in what is now the future. They would not end until the
// clock had caught up.
func (m *Machine) followClock(s Step) {
	m.now = s.Now
	if t := &m.Timer; m.isAhead(t.Since) {
		t.Since = s.Now
		t.Paused = min(t.Paused, s.Now)
	}
	expiry := after(s.Now, s.Policy.ClearAfter)
	if m.Active() && s.Policy.ClearAfter > 0 && m.Record.Expires > expiry+clockStep {
		m.Record.Expires = expiry
	}
}

// NoteSetBack does the same for the timers that run from the times in the record, and reports whether
// that has changed the record. Those times stay: they are right if it is the clock that is wrong now.
func (m *Machine) NoteSetBack(now model.Time) bool {
	r := m.Record
	m.now = now
	if r == nil {
		return false
	}

	before := r.SetBack
	switch {
	case !m.isAhead(max(r.Since, r.WorseAt, r.ClearedAt, r.ClosedAt, r.ShelvedAt)):
		r.SetBack = 0
	case r.SetBack == 0 || m.isAhead(r.SetBack):
		r.SetBack = now
	}
	return r.SetBack != before
}

func (m *Machine) isAhead(t model.Time) bool { return t > m.now+clockStep }

// start returns from when a timer runs that began at a time of the record.
func (m *Machine) start(began model.Time) model.Time {
	if m.Record.SetBack != 0 && m.isAhead(began) {
		return m.Record.SetBack
	}
	return began
}

// shelvedUntil returns when the shelving ends, or 0. It may be that of a lesser state.
func (m *Machine) shelvedUntil() model.Time {
	r := m.Record
	until := r.shelf(r.Severity).Until
	if until == 0 {
		return 0
	}
	return m.start(r.ShelvedAt) + until - r.ShelvedAt
}
