// Package devicealarms turns the alarms that devices detect themselves into alerts, and passes users'
// acknowledgements back to the devices. It speaks no protocol, and stores nothing of its own: what it
// must remember is in each alert's record, and is committed together with the acknowledgement.
package devicealarms

import (
	"context"
	"sync"
	"time"

	"banyan/devices"
	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/events/eventrecorder"
	"banyan/tree"
)

// reviewEvery is how often alerts are compared with their devices' states, while there are any.
const reviewEvery = 500 * time.Millisecond

// Config is what the module needs of a node.
type Config struct {
	controller.Env
	Alerts  *alerts.Service
	Devices *devicehub.Hub
	Logs    *eventrecorder.Logs
}

// Service is the module.
type Service struct {
	Config
	wake    chan struct{} // capacity 1: a device has reported alarms
	sending sync.Map      // the IDs of the devices to which acknowledgements are being sent

	mu       sync.Mutex                          // guards reported
	reported map[model.ContextID]map[string]bool // the keys in each device's latest report since it started
}

var _ devicehub.Alarms = (*Service)(nil)

// New makes the module.
func New(cfg Config) *Service {
	cfg.Log = cfg.Log.Named("device-alarms")
	return &Service{Config: cfg, wake: make(chan struct{}, 1), reported: map[model.ContextID]map[string]bool{}}
}

// Module is what device alarms add to a node.
func (s *Service) Module() controller.Module {
	return controller.Module{Name: "device alarms", Tasks: []controller.Task{{Name: "device alarms", Run: s.run}}}
}

// Forget implements devicehub.Alarms.
func (s *Service) Forget(device model.ContextID) {
	s.mu.Lock()
	defer s.mu.Unlock()
	delete(s.reported, device)
}

func (s *Service) isReported(a *lifecycle.Alarm) bool {
	s.mu.Lock()
	defer s.mu.Unlock()
	return s.reported[a.Device][a.Key]
}

// Report implements devicehub.Alarms.
func (s *Service) Report(ctx context.Context, id model.ContextID, alarms []devices.Alarm, complete bool) error {
	keys := make(map[string]bool, len(alarms))
	for _, a := range alarms {
		if a.Key == "" || keys[a.Key] {
			return model.Errorf(model.KindInvalid, "the key %.64q of an alarm is empty or not unique", a.Key)
		}
		keys[a.Key] = true
	}
	if len(alarms) > 0 {
		defer controller.Signal(s.wake)
	}

	return s.Alerts.EditAlarms(ctx, func(x *alerts.AlarmEditor) error {
		device, there := s.Devices.Device(id)
		if !there {
			return model.Errorf(model.KindNotFound, "the device was removed")
		}
		s.mu.Lock()
		s.reported[id] = keys
		s.mu.Unlock()

		known := x.Of(id)
		for key, alert := range known {
			if complete && !keys[key] {
				alert.Change(drop)
			}
		}
		return applyAll(x, &device, known, alarms)
	})
}

// applyAll applies all alarms that it can, even if one fails.
func applyAll(x *alerts.AlarmEditor, device *tree.Context, known map[string]alerts.AlarmAlert, alarms []devices.Alarm) (failure error) {
	for _, a := range alarms {
		alert, exists := known[a.Key]
		if !exists && !needsAlert(&a) {
			continue
		}

		if exists && a.Child == "" { // a driver that has just started may not know the child, which decides who sees the alert
			a.Child = alert.Record().Alarm.Child
		}
		subject, err := subjectOf(device, a.Child)
		if err == nil && !exists {
			alert, err = x.Add(device.ID, a.Key, subject)
		}
		if err != nil {
			failure = err
			continue
		}

		alert.Follow(subject)
		alert.Change(func(m *lifecycle.Machine, step lifecycle.Step) { apply(m, step, &a) })
	}
	return failure
}

func subjectOf(device *tree.Context, child string) (model.Path, error) {
	if child == "" {
		return device.Path, nil
	}
	return device.Path.Child(child)
}

// run reviews the alerts and starts a sender for each device that is owed acknowledgements.
func (s *Service) run(ctx context.Context) error {
	var senders sync.WaitGroup
	defer senders.Wait()

	for ctx.Err() == nil {
		owing, watching := s.review(ctx)
		for device := range owing {
			if _, busy := s.sending.LoadOrStore(device, true); !busy {
				senders.Go(func() {
					defer s.sending.Delete(device)
					s.sendAll(ctx, device)
				})
			}
		}

		backoff.Sleep(ctx, reviewEvery)
		if !watching {
			select {
			case <-s.wake:
			case <-ctx.Done():
			}
		}
	}
	return nil
}

// review applies what has happened to devices to their alerts. It returns the devices that are owed an
// acknowledgement, and whether any alert needs another review.
func (s *Service) review(ctx context.Context) (owing map[model.ContextID]bool, watching bool) {
	owing = map[model.ContextID]bool{}
	_ = s.Alerts.EditAlarms(ctx, func(x *alerts.AlarmEditor) error { // package alerts logs and retries a failed commit
		for _, alert := range x.All() {
			r := alert.Record()
			if !r.Open() && !r.Alarm.Listed {
				continue
			}

			watching = true
			s.reviewOne(alert)
			if s.isDue(r) {
				owing[r.Alarm.Device] = true
			}
		}
		return nil
	})
	return owing, watching
}

func (s *Service) reviewOne(alert alerts.AlarmAlert) {
	alarm := &alert.Record().Alarm
	device, there := s.Devices.Device(alarm.Device)
	if !there {
		alert.Change(func(m *lifecycle.Machine, step lifecycle.Step) { m.Retire(step, "its device was removed") })
		return
	}

	if subject, err := subjectOf(&device, alarm.Child); err == nil {
		alert.Follow(subject)
	}
	state, _ := s.Tree.Read(model.Address{Path: device.Path, Name: devices.VariableState})
	alert.Change(func(m *lifecycle.Machine, step lifecycle.Step) {
		observe(m, step, state.Sample.Value.Text(), s.isReported(alarm))
	})
}
