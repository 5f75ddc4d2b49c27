package timeline

import (
	"slices"

	"banyan/model"
)

// Waits reports whether a user's call for help is still unanswered.
func (r *Record) Waits() bool {
	called := r.Called != 0 || r.Unpaged
	return r.Raised || called && r.State == Open
}

// StandIns returns the alerts that are severe enough to page in place of the incident.
func (in *Incident) StandIns() []*Member {
	return slices.DeleteFunc(slices.Clone(in.Members), func(m *Member) bool { return m.Severity < in.Severity })
}

// pages reports whether one of the alerts still calls for someone, at the incident's severity.
func (in *Incident) pages() bool {
	return slices.ContainsFunc(in.StandIns(), func(m *Member) bool { return m.Active && !m.Quiet && m.AcknowledgedBy == "" })
}

// callAgain begins the call of a new round. An alert that reopens the incident pages by itself.
func (in *Incident) callAgain(e *Entry) {
	in.Called, in.Raised, in.Unpaged = 0, false, false
	if e.By != "" {
		in.Called = e.Arrived
		in.Unpaged = !in.pages()
	}
}

// applySeverity calls anew if a user raises the severity: a response to a lesser one does not cover it.
func (in *Incident) applySeverity(e *Entry) {
	was := in.Severity
	in.Severity, _ = model.ParseSeverity(e.Value) // Validate has checked it
	if in.Severity <= was || e.By == "" || in.State == Resolved {
		return
	}

	in.Unpaged = in.Waits() && in.Unpaged || !in.pages()
	in.Called = e.Arrived
	in.Raised = true
}

// answersRaise reports whether a change of state comes from someone who knew of the higher severity.
func (in *Incident) answersRaise(e *Entry) bool {
	if !in.Raised || e.Value == Open {
		return false
	}

	raise := in.Last(func(other *Entry) bool { return other.Arrived == in.Called })
	raisedByWriter := raise != nil && raise.By == e.By && raise.Written <= e.Written
	return e.Seen >= in.Called || raisedByWriter && e.Source == ""
}

// isAnsweredByAlerts reports whether the acknowledgements of its alerts count for the incident. They
// answer a user's call only if such an alert has paged in its place.
func (in *Incident) isAnsweredByAlerts() bool {
	unattended := func(m *Member) bool { return m.Active && m.AcknowledgedBy == "" }
	if in.Unpaged || slices.ContainsFunc(in.Members, unattended) {
		return false
	}
	return !in.Waits() || slices.ContainsFunc(in.StandIns(), func(m *Member) bool { return m.AcknowledgedBy != "" })
}
