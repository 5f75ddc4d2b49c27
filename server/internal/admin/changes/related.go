package changes

import (
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
)

const (
	// lookBack is how long before an alert or an incident a change may have caused it.
	lookBack   = 24 * time.Hour
	maxParents = 32
)

// relate sets up a query for the changes that preceded an alert or an incident: those of its devices,
// their parents and its definitions.
func (s *Service) relate(ctx context.Context, q *query, alert, incident string) error {
	alerts, began := []string{alert}, ""
	q.Paths, q.Related = nil, true
	if incident != "" {
		found, err := s.cfg.Incident(ctx, &apiv1.GetIncidentRequest{Id: incident, SkipNotified: true})
		if err != nil {
			return err
		}
		alerts, began = nil, found.GetIncident().GetOpenedAt()
		for _, a := range found.GetAlerts() {
			alerts = append(alerts, a.GetId())
			s.addSubject(ctx, q, a.GetPath())
		}
		if len(q.Paths) == 0 { // it has no alert, so anything of its node may matter
			own, _ := model.ParsePath(found.GetIncident().GetPath()) // the node has written it
			q.Paths = []model.Path{own.Parent().Parent()}
		}
	}

	times := []string{began}
	for _, id := range alerts {
		found, err := s.cfg.Alert(ctx, &apiv1.GetAlertRequest{Id: id})
		if err != nil && incident == "" {
			return err
		}
		s.addSubject(ctx, q, found.GetAlert().GetPath())
		addPath(q, found.GetAlert().GetDefinition())
		times = append(times, found.GetAlert().GetSince())
	}

	var first, last model.Time
	for _, text := range times {
		if at, err := time.Parse(time.RFC3339Nano, text); err == nil {
			last = max(last, model.TimeOf(at))
			if first == 0 || model.TimeOf(at) < first {
				first = model.TimeOf(at)
			}
		}
	}
	q.Since, q.Until = first-model.Time(lookBack), last+model.Time(time.Second) // its times may be rounded
	return nil
}

func addPath(q *query, text string) {
	if path, err := model.ParsePath(text); err == nil && !containsAny(q.Paths, path) {
		q.Paths = append(slices.DeleteFunc(q.Paths, path.Contains), path)
	}
}

// addSubject adds the device that a path is or belongs to, and the parents of it that the caller may see.
func (s *Service) addSubject(ctx context.Context, q *query, text string) {
	path, err := model.ParsePath(text)
	if err != nil {
		return
	}
	who := auth.CallerOf(ctx).Principal
	decider := s.cfg.Router.Decider()
	addPath(q, text)

	for range maxParents {
		device, there := s.cfg.Tree.Lookup(path)
		for at := path; !at.IsRoot() && (!there || !subjects.IsDevice(device.Schema)); {
			at = at.Parent()
			device, there = s.cfg.Tree.Lookup(at)
		}
		if !there || !subjects.IsDevice(device.Schema) || !controller.Sees(decider, who, &device) {
			return
		}
		addPath(q, device.Path.String())

		parent, named := device.SettingNamed(devices.SettingParent).Ref()
		if !named {
			return
		}
		path = parent.Path
	}
}
