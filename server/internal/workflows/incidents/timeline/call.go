package timeline

import (
	"slices"

	"banyan/model"
)

// A call is a user's request for a response: opening or reopening an incident, or raising its
// severity. Somebody must be paged for it, either by one of the incident's alerts or by the incident
// itself.

// Waits reports whether a user's call is still unanswered.
func (r *Record) Waits() bool {
	called := r.Called != 0 || r.Unpaged
	return r.Raised || called && r.State == Open
}

// StandIns returns the alerts that are severe enough to page in place of the incident.
func (in *Incident) StandIns() []*Member {
	return slices.DeleteFunc(slices.Clone(in.Members), func(m *Member) bool { return m.Severity < in.Severity })
}

// hasPagingAlert reports whether one of the alerts still pages, at the incident's severity or higher.
func (in *Incident) hasPagingAlert() bool {
	return slices.ContainsFunc(in.StandIns(), func(m *Member) bool { return m.Active && !m.Quiet && m.AcknowledgedBy == "" })
}

// callAgain starts the call of a reopened incident. If an alert has reopened it, that alert pages.
func (in *Incident) callAgain(e *Entry) {
	in.Called = 0
	in.Raised = false
	in.Unpaged = false
	if e.By != "" {
		in.Called = e.Arrived
		in.Unpaged = !in.hasPagingAlert()
	}
}

// applySeverity sets the severity. If a user raises it, that is a new call, because a response to
// the lower severity does not cover it.
func (in *Incident) applySeverity(e *Entry) {
	was := in.Severity
	in.Severity, _ = model.ParseSeverity(e.Value) // Validate has checked it
	if in.Severity <= was || e.By == "" || in.State == Resolved {
		return
	}

	in.Unpaged = in.Waits() && in.Unpaged || !in.hasPagingAlert()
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
