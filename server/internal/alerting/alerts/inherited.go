package alerts

import (
	"maps"
	"strings"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/core/controller"
)

// inheritWithin is how long after a handover or an undo an alert is taken for the fault that the device had
// before. It is counted from the end of the alert's delay.
const inheritWithin = 15 * time.Minute

// faultKey names a fault in a way that is the same before and after a handover.
type faultKey struct {
	definition, subject model.Path
	variable, check     string
}

// inheritance is the handling of a fault that is yet to be raised here.
type inheritance struct {
	checks.Handling
	action lifecycle.Action // says who has handed the device over
	since  model.Time
}

func faultOf(r *lifecycle.Record) faultKey {
	return faultKey{r.Definition, r.Path, r.Variable, r.Labels["check"]}
}

// ContinueHandling implements checks.Engine. A restart forgets it, and the alerts then notify again.
func (s *Service) ContinueHandling(by access.Principal, device model.Path, all []checks.Handling) {
	e := s.engine
	e.lock()
	defer e.mu.Unlock()
	maps.DeleteFunc(e.inherited, func(key faultKey, old inheritance) bool {
		return device.Contains(key.subject) || !e.within(old.since, maxUnseenEnd)
	})
	if e.inherited == nil {
		e.inherited = map[faultKey]inheritance{}
	}

	var action lifecycle.Action
	action.By, action.Via = controller.Actor(by, e.Name)
	for _, h := range all {
		if subject, err := device.Join(h.Row); err == nil {
			e.inherited[faultKey{h.Definition, subject, h.Variable, h.Check}] = inheritance{h, action, e.now}
		}
	}
}

// IsReplaced implements lifecycle.Heir.
func (h host) IsReplaced() bool { return h.e.isReplaced(h.in) }

// Inherited implements lifecycle.Heir. Only the first occurrence of a fault inherits.
func (h host) Inherited(r *lifecycle.Record) []lifecycle.Action {
	return append(h.e.asBeforeRemoval(r), h.asBeforeHandover(r)...)
}

func (h host) asBeforeHandover(r *lifecycle.Record) (actions []lifecycle.Action) {
	if len(h.e.inherited) == 0 {
		return nil
	}
	was, known := h.e.inherited[faultOf(r)]
	delete(h.e.inherited, faultOf(r))
	if !known || r.Severity > was.Severity || !h.e.within(was.since, h.in.policy().Delay+inheritWithin) {
		return nil
	}

	add := func(name, comment string) {
		a := was.action
		a.Name, a.Alert, a.Comment = name, r.ID, lifecycle.Shorten(comment, lifecycle.MaxCommentBytes)
		a.Assignee, a.Until = was.AssignedTo, was.ShelvedUntil
		actions = append(actions, a)
	}
	if was.AcknowledgedBy != "" {
		add(lifecycle.Acknowledge, strings.TrimSuffix("acknowledged by "+was.AcknowledgedBy+" before the handover: "+was.Comment, ": "))
	}
	if was.ShelvedUntil != 0 {
		add(lifecycle.Shelve, "as before the handover")
	}
	if was.AssignedTo != "" {
		add(lifecycle.Assign, "as before the handover")
	}
	return actions
}
