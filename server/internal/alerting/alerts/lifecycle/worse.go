package lifecycle

import (
	"time"

	"banyan/internal/fault"
	"banyan/model"
)

// PeakHold is how long an alert must stay below a severity before a return to it is worse again. It
// outlasts several polls of a slow device, and the cycle of a thermostat.
const PeakHold = 30 * time.Minute

// Peak is a severity that an active alert has left less than PeakHold ago.
type Peak struct {
	Severity model.Severity `json:"severity"`
	Left     model.Time     `json:"left"`
}

// Shelf is the state that a user has shelved. It stays in the record while the alert is worse and
// therefore unshelved, so that it can cover later occurrences again.
type Shelf struct {
	Severity model.Severity `json:"severity"`
	Missing  bool           `json:"missing,omitempty"`
	Until    model.Time     `json:"until"`
}

// covers reports whether an alert is no worse than the shelved state.
func (s Shelf) covers(r *Record) bool {
	dataIsBack := s.Missing && !r.Missing
	return r.Severity <= s.Severity && !dataIsBack
}

// shelf returns the record's Shelf. Older releases store only ShelvedUntil, which then covers
// the given severity.
func (r *Record) shelf(severity model.Severity) Shelf {
	if r.Shelf.Until == 0 && r.ShelvedUntil != 0 {
		return Shelf{Severity: severity, Missing: r.Missing, Until: r.ShelvedUntil}
	}
	return r.Shelf
}

// Regrade applies a change of an active alert's severity, after the caller has made it. The caller
// stores the record, since only a worsening is a transition.
func (m *Machine) Regrade(s Step, was model.Severity) {
	r := m.Record
	r.Shelf = r.shelf(was)
	m.ExpirePeak(s.Now)
	if r.Severity != was {
		r.leaveLevel(was, s.Now)
	}

	switch {
	case r.Severity == was:
	// The alert has improved. If maintenance hid the higher level from everybody, no peak is
	// recorded, so that a return to that level notifies.
	case r.Severity < was:
		known := r.Maintenance.IsRoot() || r.AcknowledgedBy != ""
		if known && was >= r.Peak.Severity {
			r.Peak = Peak{Severity: was, Left: s.Now}
		}
	// It oscillates around a threshold.
	case r.Severity < r.Peak.Severity:
	case r.Severity == r.Peak.Severity:
		r.Peak = Peak{}
	default:
		m.worsen(s, "from "+was.String()+" to "+r.Severity.String())
	}
}

// ExpirePeak drops a Peak that no longer counts, and reports whether that has changed the record.
func (m *Machine) ExpirePeak(now model.Time) bool {
	r := m.Record
	if r == nil || r.Peak.Severity == 0 || time.Duration(now-r.Peak.Left).Abs() < PeakHold {
		return false
	}

	r.Peak = Peak{}
	return true
}

// Worsen records that an active alert got worse in another way than by its severity, after the
// caller has changed its message.
func (m *Machine) Worsen(s Step, text string) {
	r := m.Record
	if r.Shelf.covers(r) { // the shelf cannot tell the new state from the shelved one, so drop it
		r.Shelf = Shelf{}
	}
	m.worsen(s, text)
}

// worsen records a worsening, and resets the acknowledgement, escalation and shelving that applied
// to the less severe state.
func (m *Machine) worsen(s Step, text string) {
	r := m.Record
	r.Worsened++
	r.WorseAt = s.Now
	r.Escalated = false
	r.Peak = Peak{}
	if !r.Shelf.covers(r) || r.Shelf.Until == 0 {
		r.ShelvedUntil = 0
	}
	if !fault.Planted(fault.AckCoversWorse) {
		r.AcknowledgedBy = ""
		r.AcknowledgedAt = 0
	}

	if (len(r.Sources) > 0 || r.Divisible) && text == r.Message { // the timeline is not masked
		text = ""
	}
	r.Note(s, Entry{Kind: Worsened, Text: text})
}
