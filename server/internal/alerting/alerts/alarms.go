package alerts

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

var deviceAlarmPath = model.MustPath("/alerts/" + builtin.DeviceAlarm)

// AlarmEditor gives package devicealarms the state machines of its alerts. It and its AlarmAlerts are
// valid only within EditAlarms.
type AlarmEditor struct {
	engine  *engine
	def     *definition
	unsaved bool
}

// AlarmAlert is the alert of one alarm of a device.
type AlarmAlert struct {
	editor *AlarmEditor
	in     *instance
	device model.ContextID
	key    string
}

// EditAlarms runs edit under the engine's lock, and waits until its changes, if any, are committed. It
// does nothing while the definition is disabled.
func (s *Service) EditAlarms(ctx context.Context, edit func(*AlarmEditor) error) (err error) {
	e := s.engine
	e.lock()
	e.sync()
	x := &AlarmEditor{engine: e, def: e.definitions[deviceAlarmPath]}
	if x.def != nil && x.def.builtin == builtin.DeviceAlarm && x.def.running() {
		err = edit(x)
	}

	if !x.unsaved {
		e.mu.Unlock()
		return err
	}
	return cmp.Or(err, e.unlockAndFlush(ctx))
}

// All returns the alerts that have a record, open or closed.
func (x *AlarmEditor) All() (all []AlarmAlert) {
	for _, in := range x.def.instances {
		if r := in.Record; r != nil && r.Alarm.Key != "" {
			all = append(all, AlarmAlert{x, in, r.Alarm.Device, r.Alarm.Key})
		}
	}
	return all
}

// Of returns the alerts of one device, by alarm key.
func (x *AlarmEditor) Of(device model.ContextID) map[string]AlarmAlert {
	found := map[string]AlarmAlert{}
	for _, in := range x.def.instances {
		if r := in.Record; r != nil && r.Alarm.Device == device {
			found[r.Alarm.Key] = AlarmAlert{x, in, device, r.Alarm.Key}
		}
	}
	return found
}

// Add returns a new alert, which the caller must raise.
func (x *AlarmEditor) Add(device model.ContextID, key string, subject model.Path) (AlarmAlert, error) {
	in := x.def.group(subject.String()+" "+lifecycle.Digest(device.String()+" "+key), subject, true)
	if in.key == overflowKey {
		return AlarmAlert{}, model.Errorf(model.KindExhausted, "%s has %d alerts, which is the limit", x.def.path, maxGroups)
	}
	return AlarmAlert{x, in, device, key}, nil
}

// Record returns the alert's record, which may be modified only within Change.
func (a AlarmAlert) Record() *lifecycle.Record { return a.in.Record }

// Change applies inputs to the state machine, and has the record committed if they changed it.
func (a AlarmAlert) Change(apply func(*lifecycle.Machine, lifecycle.Step)) {
	e, in := a.editor.engine, a.in
	var before lifecycle.Record
	if in.Record != nil {
		before = *in.Record
	}
	apply(&in.Machine, e.step(in, func(r *lifecycle.Record) { r.Alarm = lifecycle.Alarm{Device: a.device, Key: a.key} }))

	r := in.Record
	restated := r.Message != before.Message || r.Severity != before.Severity || r.Recovered != before.Recovered
	if restated || r.Alarm != before.Alarm || !slices.Equal(r.Named, before.Named) {
		e.markDirty(in)
	}
	e.schedule(in)
	if in.dirty {
		e.settle(in)
	}
	a.editor.unsaved = a.editor.unsaved || in.dirty || e.backlog() > 0
}

// Follow updates the alert's subject path, ID and label. The subject need not exist yet.
func (a AlarmAlert) Follow(subject model.Path) {
	e, in := a.editor.engine, a.in
	if in.Record == nil {
		return
	}
	if in.path != subject {
		e.relocate(in, subject)
	}
	if c, _ := e.Tree.Lookup(in.path); c.ID != in.Record.Subject {
		in.Record.Subject = c.ID
		in.Record.Label = e.labelOf(in.path)
		e.markDirty(in)
	}
}
