package bacnet

import (
	"cmp"
	"context"
	"errors"
	"maps"
	"slices"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

// maintainAlarms asks for the device's alarms after each poll, since notifications may be lost, or not set up.
func (d *device) maintainAlarms(ctx context.Context, out publisher) time.Duration {
	var s *session
	d.locked(func() {
		if d.listing != nil {
			s = d.session
		}
	})
	if s == nil {
		return idle
	}

	d.warn("reading event enrollments", d.readEnrollments(ctx, s))
	d.register(ctx, out, s)
	if d.alarmMode != alarmsOff {
		d.warn("reading alarms", d.pollAlarms(ctx, s))
	}
	_ = d.reportAlarms(ctx, out) // it sets the warning, and the next poll repeats it
	return idle
}

// pollAlarms reads the alarms with GetEventInformation, or from the objects' event states if the
// device does not support that service or the request fails.
func (d *device) pollAlarms(ctx context.Context, s *session) error {
	began := time.Now()
	var usable bool
	d.locked(func() { usable = s.offers(bitEventInformation) && began.Sub(d.alarms.unsupported) > describeEvery })

	var failure error
	if usable {
		var found map[wire.Object]*alarm
		if found, failure = s.eventInformation(ctx); failure == nil {
			return d.mergeAlarms(ctx, s, found, began, true)
		}
		if err := s.Gone(ctx, failure); err != nil {
			return err
		}

		d.locked(func() {
			if !s.hasEventInfo && !client.IsBusy(failure) {
				d.alarms.unsupported, failure = began, nil
			}
		})
	}

	found, complete, err := d.eventStates(ctx, s)
	if err != nil {
		return err
	}
	return cmp.Or(d.mergeAlarms(ctx, s, found, began, complete && failure == nil), failure)
}

// Values of notify-type.
const (
	notifyAlarm = iota
	notifyEvent
	notifyAck
)

var errEndless = errors.New("the device's list of events does not end")

// eventInformation reads all pages of GetEventInformation.
func (s *session) eventInformation(ctx context.Context) (map[wire.Object]*alarm, error) {
	found, seen := map[wire.Object]*alarm{}, map[wire.Object]bool{}
	for after := (wire.Element{}); len(seen) <= client.MaxArray; {
		page := s.Request(ctx, wire.GetEventInformation, after)
		if page.Err != nil {
			return nil, page.Err
		}
		more, ok := page.Value.Field(1).Bool()
		if !ok {
			return nil, s.Mismatch()
		}

		before := len(seen)
		for _, summary := range page.Value.Field(0).List.Split(0) {
			id, a := alarmOfSummary(summary)
			if a == nil {
				return nil, s.Mismatch()
			}
			if kind, _ := summary.Field(4).Unsigned(); kind != notifyEvent {
				found[id] = a
			}
			seen[id] = true
			after = wire.ID(id).In(0)
		}

		if !more {
			s.hasEventInfo = true
			return found, nil
		}
		if len(seen) == before {
			break
		}
	}
	return nil, errEndless
}

func alarmOfSummary(summary wire.List) (wire.Object, *alarm) {
	id, hasID := summary.Field(0).Object()
	state, hasState := summary.Field(1).Unsigned()
	acked, hasAcked := summary.Field(2).Bits()
	if !hasID || !hasState || !hasAcked {
		return id, nil
	}

	a := &alarm{state: state}
	a.applyStamps(acked, summary.Field(3).List)
	for kind := range a.transitions {
		if priority, given := summary.Field(6).List.At(kind).Unsigned(); given {
			a.transitions[kind].priority = priority
		}
	}
	return id, a
}

// applyStamps sets the time stamp of each kind's last transition, and whether it is acknowledged.
func (a *alarm) applyStamps(acked uint64, stamps wire.List) {
	for kind := range a.transitions {
		t := &a.transitions[kind]
		if stamp := string(wire.Encode(stamps.At(kind))); stamp != t.stamp || stamp == "" {
			*t = transition{stamp: stamp, priority: defaultAlarmPriority}
		}

		// Some devices start with nothing acknowledged, though nothing has happened.
		happened := kind == transitionTo(a.state) || !isNever(stamps.At(kind))
		t.unacked = happened && acked&(1<<kind) == 0
		t.notified = false
	}
	a.transitions[transitionTo(a.state)].state = a.state
}

// isNever reports whether a time stamp is that of a transition that has not happened: an unspecified
// time, or the sequence number 0.
func isNever(stamp wire.Element) bool {
	if n, _ := stamp.Unsigned(); stamp.IsField(1) {
		return n == 0
	}
	_, hasTime := stamp.TimeOfDay()
	_, hasDateTime := stamp.List.At(1).TimeOfDay()
	return !hasTime && !hasDateTime
}

var stateProperties = []wire.Property{wire.EventState, wire.AckedTransitions, wire.EventTimeStamps}

// eventStates is the fallback for GetEventInformation: it reads the event state of each object that
// may be in alarm.
func (d *device) eventStates(ctx context.Context, s *session) (found map[wire.Object]*alarm, complete bool, err error) {
	found, complete = d.alarmCandidates()
	var refs []client.Ref
	for _, id := range slices.Sorted(maps.Keys(found)) {
		refs = append(refs, client.Refs(id, stateProperties...)...)
	}

	results, err := s.textReader.All(ctx, refs)
	for i := 0; i < len(results); i += len(stateProperties) {
		id, r := refs[i].Object, results[i]
		a := found[id]
		if state, ok := r.Value.At(0).Unsigned(); ok {
			a.enter(state)
		}
		if acked, ok := results[i+1].Value.At(0).Bits(); ok && len(results[i+2].Value) == len(a.transitions) {
			a.applyStamps(acked, results[i+2].Value)
		}

		settled := a.state == stateNormal && !slices.ContainsFunc(a.transitions[:], func(t transition) bool { return t.unacked })
		if settled || errors.Is(r.Err, wire.ErrUnknownObject) {
			delete(found, id)
		}
	}
	return found, complete, err
}

// enter records a transition of which only the new state is known.
func (a *alarm) enter(state uint64) {
	if a.state != state {
		a.state = state
		a.transitions[transitionTo(state)] = transition{priority: defaultAlarmPriority, state: state}
	}
}

// alarmCandidates returns the objects that may be in alarm: event enrollments, objects with the alarm
// flag, and known alarms. The set is complete once no object is pending.
func (d *device) alarmCandidates() (candidates map[wire.Object]*alarm, complete bool) {
	d.mu.Lock()
	defer d.mu.Unlock()
	candidates = map[wire.Object]*alarm{}
	for _, id := range d.listing.ofType(wire.EventEnrollment) {
		candidates[id] = &alarm{}
	}
	for _, o := range d.order {
		if o.flags&wire.FlagAlarm != 0 {
			candidates[o.id] = &alarm{}
		}
	}
	for id, a := range d.alarms.byObject {
		candidates[id] = new(*a)
	}
	return candidates, !slices.ContainsFunc(d.order, (*object).isPending)
}

// mergeAlarms replaces the table with the alarms found by a read that began at since. An alarm that
// has changed in the meantime keeps its newer state.
func (d *device) mergeAlarms(ctx context.Context, s *session, found map[wire.Object]*alarm, since time.Time, complete bool) error {
	if err := d.nameAlarms(ctx, s, found); err != nil {
		return err
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	for id, old := range d.alarms.byObject {
		switch a := found[id]; {
		case !old.changed.Before(since):
			found[id] = old
		case a != nil:
			a.inherit(old)
		}
	}
	d.alarms.byObject = found
	d.alarms.complete = d.alarms.complete || complete
	return nil
}

// inherit copies from the old alarm the details that only notifications carry.
func (a *alarm) inherit(old *alarm) {
	for kind, before := range old.transitions {
		if t := &a.transitions[kind]; t.stamp == before.stamp {
			t.text = before.text
			t.notified = before.notified && !before.unacked && !t.unacked // its acknowledgement may not be reported yet
			t.state = cmp.Or(t.state, before.state)
		}
	}
}

// nameAlarms reads the names of the objects that have no context.
func (d *device) nameAlarms(ctx context.Context, s *session, found map[wire.Object]*alarm) error {
	var refs []client.Ref
	d.locked(func() {
		for id, a := range found {
			if old := d.alarms.byObject[id]; old != nil {
				a.name = old.name
			}
			if a.name == "" && d.objects[id] == nil {
				refs = append(refs, client.Ref{Object: id, Property: wire.ObjectName})
			}
		}
	})

	results, err := s.textReader.All(ctx, refs)
	for i, r := range results {
		found[refs[i].Object].name = cmp.Or(textOf(r.Value.At(0), d.encoding), refs[i].Object.String())
	}
	return err
}
