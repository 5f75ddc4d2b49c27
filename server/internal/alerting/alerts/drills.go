package alerts

import (
	"context"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
)

// StartDrill raises a test alert that is routed like the failure of a device. It returns a warning
// if a successful drill would be misleading, because a limit on the device is blind.
func (s *Service) StartDrill(ctx context.Context, device model.Path, length time.Duration, cutOff bool, by access.Principal) (id, warning string, err error) {
	r, err := s.engine.failureOf(device)
	if err != nil {
		return "", "", err
	}
	if err := s.engine.drills.Start(ctx, r, length, cutOff, by); err != nil {
		return "", "", err
	}
	if s.engine.hasBlindLimit(device, &author{Principal: by}) {
		warning = "a watched value of this device is bad, gone or silent, so its limit cannot raise an alert; the drill tests only the routes"
	}
	return r.ID, warning, nil
}

// failureOf returns a record with the fields that decide how a device's device-down alert is
// routed.
func (e *engine) failureOf(device model.Path) (*lifecycle.Record, error) {
	e.lock()
	defer e.mu.Unlock()
	e.sync()

	for _, in := range e.byPath[device] {
		d := in.def
		if d.path != checks.Beside(device, deviceDownPath) || in.variable != devices.VariableState || !d.running() {
			continue
		}

		r := &lifecycle.Record{Local: d.local}
		r.Definition = d.path
		r.Path = device
		r.Severity = d.severity
		r.Label = e.labelOf(device)
		r.Maintenance = e.openWindows.Load().Covering(e.decider, in.context(), device, nil)
		r.MaintenanceEnd = e.endOfWindow(r.Maintenance)
		return r, nil
	}
	return nil, &model.Error{
		Kind: model.KindConflict, Detail: "the definition device-down does not watch this device, so it would not report its failure",
		Remedy: "check enabled and watch of /alerts/device-down at the device's node",
	}
}

// SubscribeWithDrills is Subscribe for routes, which alone act on drills.
func (s *Service) SubscribeWithDrills() Subscription {
	return s.index.SubscribeWithDrills(context.Background())
}

// Drill returns the drill with an ID, and whether it is running.
func (s *Service) Drill(id string) (*Alert, bool) { return s.index.Drill(context.Background(), id) }
