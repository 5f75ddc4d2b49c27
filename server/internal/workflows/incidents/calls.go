package incidents

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/tree"
)

// A call is a request for somebody to respond to an incident: a user has opened, reopened or
// escalated the incident, or raised its severity. A node pages for a call by raising the built-in
// alert at waitingPath.

var waitingPath = model.MustPath("/alerts/" + builtin.IncidentWaiting)

// labelCall distinguishes the calls for one incident, so that an old acknowledgement does not silence
// a new call.
const labelCall = "call"

const waitsAgain = "its incident waits again"

// callPass holds the state of one pass over the calls for all incidents.
type callPass struct {
	*Service
	all             *index.Snapshot
	open            keeper.Alerts
	below           map[model.Path][]*alerts.Alert // the calls that other nodes have raised, by incident
	stillOverlooked map[string]time.Time           // becomes Service.overlooked for the next pass
}

// updateCalls maintains an alert for each incident that needs a response at this node. Routes and
// rotas then page for it as for any alert.
func (s *Service) updateCalls(ctx context.Context, all *index.Snapshot, open keeper.Alerts) (err error) {
	c := &callPass{Service: s, all: all, open: open, below: map[model.Path][]*alerts.Alert{}, stillOverlooked: map[string]time.Time{}}
	raised := map[model.Path]*alerts.Alert{}
	for _, a := range open {
		switch {
		case !a.Active:
		case a.IsCall() && len(a.Via) == 0:
			raised[a.Path] = a
		case a.IsCall():
			c.below[a.Path] = append(c.below[a.Path], a)
		}
	}

	for _, routes := range all.ByID {
		var a *alerts.Alert
		in := routes[0]
		for _, other := range routes {
			a = cmp.Or(a, raised[other.Context.Path])
			delete(raised, other.Context.Path)
			if other.Updated > in.Updated {
				in = other
			}
		}
		if problem := s.updateCall(ctx, in, a, c.callFor(ctx, in, a)); model.KindOf(problem) != model.KindUnavailable { // a user has disabled the definition
			err = cmp.Or(err, problem)
		}
	}
	for path, a := range raised {
		if !s.wasRemoved(path) {
			continue
		}
		if problem := s.receiveAgain(ctx, a, alerts.External{Message: a.Message}); model.KindOf(problem) != model.KindUnavailable {
			err = cmp.Or(err, problem)
		}
	}
	s.overlooked = c.stillOverlooked
	return err
}

// wasRemoved reports whether the incident at a path is gone for good, as with a removed tenant. Nobody can resolve it then.
func (s *Service) wasRemoved(path model.Path) bool {
	if _, there := s.Tree.Lookup(path); there || isolation.IsMoving(s.Tree, path) {
		return false
	}
	stones := s.Tree.Tombstones(func(at model.Path) bool { return at == path })
	return slices.ContainsFunc(stones, func(gone tree.Tombstone) bool { return !gone.Withdrawn && len(s.Tree.ByID(gone.ID)) == 0 })
}

// updateCall raises, acknowledges or clears an incident's alert a, which may be nil. It clears the
// alert only when the incident is resolved, because the alert's receivers are then told "resolved".
func (s *Service) updateCall(ctx context.Context, in *index.Stored, a *alerts.Alert, call alerts.External) error {
	switch {
	case a == nil && call.Active:
		return s.Alerts.ReceiveAt(ctx, s.definitionFor(in), in.Context.Path, []alerts.External{call})
	case a == nil:
		return nil
	case in.State == timeline.Resolved:
		return s.receiveAgain(ctx, a, call)
	case !call.Active && a.AcknowledgedBy == "" && !s.handedBack(in, a):
		return s.Alerts.ActAsNode(ctx, a, lifecycle.Action{Name: lifecycle.Acknowledge, By: s.responder(in), Comment: "its incident no longer waits here"})
	case !call.Active:
		return nil
	case call.Labels[labelCall] != a.Labels[labelCall]:
		return s.callAgain(ctx, in, a, call)
	case call.Message != a.Message, call.Severity != a.Severity:
		return s.receiveAgain(ctx, a, call)
	case a.AcknowledgedBy != "" && in.Tier() == 0:
		return s.keeper.Acknowledge(ctx, in, a.AcknowledgedBy)
	}
	return nil
}

// callAgain makes the alert of an earlier call page again. If the alert is acknowledged, removing the
// acknowledgement is enough, and sends the reminder that receivers expect.
func (s *Service) callAgain(ctx context.Context, in *index.Stored, a *alerts.Alert, call alerts.External) error {
	if a.AcknowledgedBy != "" && call.Severity <= a.Severity && a.Suppressed == "" {
		action := lifecycle.Action{Name: lifecycle.Unacknowledge, By: s.responder(in), Comment: waitsAgain}
		if err := s.Alerts.ActAsNode(ctx, a, action); err != nil {
			return err
		}
	} else {
		call.Renewal = waitsAgain
	}
	return s.receiveAgain(ctx, a, call)
}

func (s *Service) receiveAgain(ctx context.Context, a *alerts.Alert, call alerts.External) error {
	return s.Alerts.ReceiveAt(ctx, a.Definition, a.Path, []alerts.External{call})
}

// definitionFor returns the definition that pages for an incident: its tenant's, so that the tenant's
// routes take the alert too, or else the node's.
func (s *Service) definitionFor(in *index.Stored) model.Path {
	path := isolation.FolderFor(s.Tree, in.Context.Path, waitingPath)
	if c, exists := s.Tree.Lookup(path); exists && c.SettingNamed(builtin.Setting).Text() == builtin.IncidentWaiting {
		return path
	}
	return waitingPath
}

// handedBack reports whether a call's alert was unacknowledged after the incident's last change of
// state.
func (s *Service) handedBack(in *index.Stored, a *alerts.Alert) bool {
	var answered model.Time
	for _, e := range s.Outbox.Projected(in).Entries {
		if e.Kind == timeline.KindState { // also a second acknowledgement, which is overruled
			answered = max(answered, e.Written)
		}
	}
	return slices.ContainsFunc(a.Timeline, func(e alerts.Entry) bool {
		return e.Kind == lifecycle.Unacknowledged && e.Time > answered && e.Text != waitsAgain
	})
}

// responder returns the user who has last changed an incident's state, or escalated it.
func (s *Service) responder(in *index.Stored) string {
	last := s.Outbox.Projected(in).Last(func(e *timeline.Entry) bool {
		return e.By != "" && (e.Kind == timeline.KindState || e.Kind == timeline.KindEscalated)
	})
	if last == nil {
		return cmp.Or(in.OpenedBy, s.Name)
	}
	return lifecycle.Shorten(last.By, lifecycle.MaxNameBytes)
}

// callFor returns the alert that an incident should have. It is active if the incident was escalated
// to this node, or waits for a response while none of its own alerts pages. a is the alert that this
// node has already raised for it, or nil.
func (c *callPass) callFor(ctx context.Context, in *index.Stored, a *alerts.Alert) alerts.External {
	projected := c.Outbox.Projected(in)
	call := describeCall(in)

	switch {
	case in.Tier() > 0 && in.Escalation.Tier == in.Tier():
		call.Active = projected.Escalation.Tier == in.Tier()
		call.Message = "incident escalated from " + subjects.OwnerOf(&in.Context).Name + ": " + in.Title
		call.Description = withNote(in.Escalation.By+" asks for help with incident "+in.ID, in.Last(func(e *timeline.Entry) bool { return e.Kind == timeline.KindEscalated }))
		call.Labels[labelCall] = timeline.Digest(in.Round, in.Escalation.Arrived)
	case !in.Waits(), !projected.Waits():

	// An older release has acknowledged the call of an incident that was merged or escalated.
	case in.Called == 0:
		passedOn := len(c.all.Including(in.ID)) > 0 || in.Escalation.Tier > 0
		call.Active = in.Tier() == 0 && !passedOn
	case in.Tier() == 0 && in.Unpaged:
		call.Active = true

		// Only a response ends a call, even if one of the incident's alerts pages by now.
	case a != nil && a.Labels[labelCall] == call.Labels[labelCall]:
		call.Active = true
	case a != nil && in.Raised && a.AcknowledgedBy == "":
		call.Active = true
	default:
		call.Active = c.staysOverlooked(ctx, in, &call)
	}
	return call
}

// describeCall returns the alert for an incident that waits, not yet active.
func describeCall(in *index.Stored) alerts.External {
	var raised model.Time
	state := "is open"
	if in.Raised {
		raised = in.Called
		state = "has become more severe"
	}

	call := alerts.External{
		Message: "incident: " + in.Title, Description: "Incident " + in.ID + " " + state + ", and nobody has acknowledged it.",
		Severity: in.Severity, Label: "Incident " + in.ID, Labels: map[string]string{labelCall: timeline.Digest(in.Round, raised)},
	}
	for _, quote := range in.About.Quotes { // the title may repeat that alert's message
		for _, path := range append(slices.Clip(quote.Named), quote.Subject) {
			call.Named = append(call.Named, in.Here(path))
		}
	}
	return call
}

// withNote ends a sentence with what the writer of an entry has added. e may be nil.
func withNote(sentence string, e *timeline.Entry) string {
	if e == nil || e.Text == "" {
		return sentence + "."
	}
	return sentence + ": " + e.Text
}
