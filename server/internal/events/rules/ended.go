package rules

import (
	"banyan/internal/condition"
	"banyan/internal/ruleevent"
	"banyan/model"
)

// FieldTold, in an ruleevent.Ended, is how many of the finding's events were already reported. A
// consumer that sums counts should subtract it.
const FieldTold = "told"

// asIncident returns a copy of an ruleevent.Ended that is named ruleevent.Incident, or nil for any other
// event.
func asIncident(s *condition.Subject) *condition.Subject {
	if s.Name != ruleevent.Ended {
		return nil
	}
	first := *s.KeptEvent
	first.Name = ruleevent.Incident
	return &condition.Subject{KeptEvent: &first, Path: s.Path}
}

// newEventCount returns how many events the current one represents, minus those that the rule
// already counted with the finding's ruleevent.Incident.
func (e *Engine) newEventCount(r *activeRule, count uint64) uint64 {
	if e.incident == nil || !r.when.Holds(e.incident) {
		return count
	}
	for i := range e.incident.Fields {
		if f := &e.incident.Fields[i]; f.Name == FieldTold && f.Value.Type() == model.TypeInt64 {
			return count - min(uint64(max(f.Value.Int64(), 0)), count-1)
		}
	}
	return count
}

// observeEnded passes an ruleevent.Ended to the rules that match only the finding's ruleevent.Incident, so
// that their groups also count the events in between. It never starts a new group, and the event
// may arrive late.
func (e *Engine) observeEnded(s *condition.Subject, at model.Time, depth int) {
	e.observed++
	e.index.each(e.incident, func(r *activeRule) {
		if r.tried == e.observed || r.ID == s.Context || r.stopReason != "" {
			return
		}
		r.tried = e.observed
		matchesItself := r.when.Holds(s) || r.then != nil && r.then.Holds(s)
		if matchesItself || !r.matchesWhen(e.incident, &e.parts) {
			return
		}
		if g := e.group(r, at); g != nil && g.first <= at {
			e.handleWhen(r, s, at, depth)
		}
	})
}
