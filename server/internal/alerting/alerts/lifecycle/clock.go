package lifecycle

import (
	"time"

	"banyan/model"
)

// clockStep is how far the clock can be set back without restarting the timers.
const clockStep = model.Time(time.Minute)

// followClock restarts the timers whose start is in the future because the clock was set back.
// Otherwise they would not end until the clock had caught up.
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

// NoteSetBack is like followClock for the timers that run from times in the record, and reports
// whether it changed the record. It only sets SetBack and leaves those times alone, since they are
// right if the clock is wrong now.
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

// start returns the effective start of a timer that began at a time in the record: SetBack if that
// time is in the future.
func (m *Machine) start(began model.Time) model.Time {
	if m.Record.SetBack != 0 && m.isAhead(began) {
		return m.Record.SetBack
	}
	return began
}

// shelvedUntil returns when the shelving ends, or 0. The shelving may be that of a less severe
// state.
func (m *Machine) shelvedUntil() model.Time {
	r := m.Record
	until := r.shelf(r.Severity).Until
	if until == 0 {
		return 0
	}
	return m.start(r.ShelvedAt) + until - r.ShelvedAt
}
