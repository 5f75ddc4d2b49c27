package incidents

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
)

var waitingPath = model.MustPath("/alerts/" + builtin.IncidentWaiting)

// labelCall tells the calls for one incident apart, so that an old acknowledgement silences no new one.
const labelCall = "call"

// call keeps an alert for each incident that needs someone at this node. Routes and rotas then page for
// it as for any alert.
func (s *Service) call(ctx context.Context, all *index.Snapshot, open keeper.Alerts) (err error) {
	raised := map[model.Path]*alerts.Alert{}
	for _, a := range open {
		if a.Definition == waitingPath && a.Active {
			raised[a.Path] = a
		}
	}

	for _, routes := range all.ByID {
		var a *alerts.Alert
		in := routes[0]
		for _, other := range routes {
			a = cmp.Or(a, raised[other.Context.Path])
			if other.Updated > in.Updated {
				in = other
			}
		}
		if problem := s.updateCall(ctx, all, in, a); model.KindOf(problem) != model.KindUnavailable { // a user has disabled the definition
			err = cmp.Or(err, problem)
		}
	}
	return err
}

// updateCall raises, acknowledges or clears an incident's alert, which may be nil. It clears only with the
// incident, because its receivers are then told "resolved".
func (s *Service) updateCall(ctx context.Context, all *index.Snapshot, in *index.Stored, a *alerts.Alert) error {
	call := s.callFor(all, in)
	receive := func(about model.Path) error {
		return s.Alerts.ReceiveAs(ctx, builtin.IncidentWaiting, about, []alerts.External{call})
	}

	switch {
	case a == nil && call.Active:
		return receive(in.Context.Path)
	case a == nil:
		return nil
	case in.State == timeline.Resolved:
		return receive(a.Path)
	case !call.Active && a.AcknowledgedBy == "":
		return s.Alerts.ActAsNode(ctx, a, lifecycle.Action{Name: lifecycle.Acknowledge, By: s.responder(in), Comment: "its incident no longer waits here"})
	case !call.Active:
		return nil
	case call.Labels[labelCall] != a.Labels[labelCall] && a.AcknowledgedBy != "":
		return s.Alerts.ActAsNode(ctx, a, lifecycle.Action{Name: lifecycle.Unacknowledge, By: s.responder(in), Comment: "its incident waits again"})
	case call.Labels[labelCall] != a.Labels[labelCall], call.Message != a.Message, call.Severity != a.Severity:
		return receive(a.Path)
	case a.AcknowledgedBy != "" && in.Tier() == 0:
		return s.keeper.Acknowledge(ctx, in, a.AcknowledgedBy)
	}
	return nil
}

// responder returns the user who has last moved an incident on.
func (s *Service) responder(in *index.Stored) string {
	last := s.Outbox.Projected(in).Last(func(e *timeline.Entry) bool {
		return e.By != "" && (e.Kind == timeline.KindState || e.Kind == timeline.KindEscalated)
	})
	if last == nil {
		return cmp.Or(in.OpenedBy, s.Name)
	}
	return lifecycle.Shorten(last.By, lifecycle.MaxNameBytes)
}

// callFor returns an active alert for an incident that was escalated to this node, or that is open here
// with no alert of its own that pages.
func (s *Service) callFor(all *index.Snapshot, in *index.Stored) (call alerts.External) {
	switch {
	case in.Tier() == 0 && in.State == timeline.Open && in.Unpaged:
		call.Active = len(all.Including(in.ID)) == 0 && in.Escalation.Tier == 0
		call.Message = "incident: " + in.Title
		call.Description = "Incident " + in.ID + " is open, and nobody has acknowledged it."
	case in.Tier() > 0 && in.Escalation.Tier == in.Tier():
		call.Active = s.Outbox.Projected(in).Escalation.Tier == in.Tier()
		call.Message = "incident escalated from " + subjects.OwnerOf(&in.Context).Name + ": " + in.Title
		call.Description = in.Escalation.By + " asks for help with incident " + in.ID + "."
	default:
		return call
	}

	call.Severity, call.Label = in.Severity, "Incident "+in.ID
	call.Labels = map[string]string{labelCall: timeline.Digest(in.Round, in.Escalation.Arrived)}
	for _, quote := range in.About.Quotes { // the title may repeat that alert's message
		for _, path := range append(slices.Clip(quote.Named), quote.Subject) {
			call.Named = append(call.Named, in.Here(path))
		}
	}
	return call
}
