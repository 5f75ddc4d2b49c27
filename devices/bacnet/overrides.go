package bacnet

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

const (
	maxOverride  = 366 * 24 * time.Hour
	maxOverrides = 500
	// maxOverrideValue keeps all overrides within the size of devices.Obligations.
	maxOverrideValue = 24

	// overrideRetry is also how soon a jump of the node's clock is noticed.
	overrideRetry = 5 * time.Second
	overdueAfter  = time.Minute
)

// override is a priority that the node has to release. It is stored as JSON.
type override struct {
	Object   wire.Object `json:"object"`
	Priority int         `json:"priority"`
	Until    time.Time   `json:"until"`
	// Value is set once the array has shown the value as written. Any other there is then not the node's.
	Value string `json:"value,omitempty"`
}

func (o override) sharesSlot(other override) bool {
	return o.Object == other.Object && o.Priority == other.Priority
}

func (o override) is(other override) bool { return o.sharesSlot(other) && o.Until.Equal(other.Until) }

func (o override) isOverdue() bool { return time.Since(o.Until) >= overdueAfter }

func (o override) owns(slot string) bool { return slot != "" && (o.Value == "" || o.Value == slot) }

// overrideBook has a device's timed overrides. A slot has several if the outcome of a write is unknown.
// Changing it takes the lock commanding as well as mu.
type overrideBook struct {
	list    []override // replaced, never modified
	version int
	unsaved bool
}

func (b *overrideBook) load(ctx context.Context, from devices.Publisher) error {
	stored, err := devices.LoadObligations(ctx, from)
	if err != nil || len(stored.State) == 0 {
		return err
	}
	return json.Unmarshal(stored.State, &b.list)
}

// endOf returns when the node will release a priority, or no value.
func (b *overrideBook) endOf(o *object, priority int) model.Value {
	for _, timed := range b.list {
		if timed.sharesSlot(override{Object: o.id, Priority: priority}) && timed.owns(o.slots[priority]) {
			return model.Instant(model.TimeOf(timed.Until))
		}
	}
	return model.Value{}
}

// editOverrides removes and adds overrides. If that cannot be saved, it still holds, and is saved later.
func (d *device) editOverrides(ctx context.Context, out outlet, remove func(override) bool, add ...override) error {
	b := &d.overrides
	list := append(slices.DeleteFunc(slices.Clone(b.list), remove), add...)
	slices.SortStableFunc(list, func(a, b override) int { return a.Until.Compare(b.Until) })
	if slices.Equal(list, b.list) && !b.unsaved {
		return nil
	}

	var stored devices.Obligations
	if len(list) > 0 {
		stored.State, _ = json.Marshal(list) // its times are within a year
		stored.Summary = fmt.Sprintf("it has timed overrides (%d): release them, or call forget_overrides if the device is gone for good", len(list))
	}
	saving, cancel := context.WithTimeout(context.WithoutCancel(ctx), 10*time.Second) // the device has changed, whether or not the caller waits
	defer cancel()
	err := devices.SaveObligations(saving, out.Publisher, stored)

	d.locked(func() {
		for _, old := range b.list {
			if old.isOverdue() && !slices.Contains(list, old) {
				d.alarms.ended = append(d.alarms.ended, old)
			}
		}
		*b = overrideBook{list: list, version: b.version + 1, unsaved: err != nil}
		out.Publish([]devices.Update{{Variable: variableTimed, Value: model.Int64(int64(len(list))), Source: model.TimeOf(time.Now())}})
	})
	if out.of != outletStream {
		d.wake(jobOverrides)
	}
	return err
}

func none(override) bool { return false }

// promise stores an end time before its value is written, so that no crash leaves that in the device for good.
func (d *device) promise(ctx context.Context, out outlet, timed override) error {
	switch {
	case timed.Until.IsZero():
		return nil
	case len(d.overrides.list) >= maxOverrides:
		return model.Errorf(model.KindExhausted, "nothing was written: the device has %d timed overrides, which is the limit", maxOverrides)
	}

	if err := d.editOverrides(ctx, out, none, timed); err != nil {
		d.retract(ctx, out, timed)
		return model.Errorf(model.KindUnavailable, "nothing was written, because the end time cannot be stored: %v", err)
	}
	return nil
}

// retract undoes promise. An earlier override with the same end stays.
func (d *device) retract(ctx context.Context, out outlet, timed override) {
	found := false
	_ = d.editOverrides(ctx, out, func(other override) bool { // endOverrides saves it later
		first := other == timed && !found
		found = found || first
		return first
	})
}

// settle replaces the earlier overrides of a slot that has been written.
func (d *device) settle(ctx context.Context, out outlet, s *session, o *object, timed override) error {
	if encoded, _ := json.Marshal(timed.Value); len(encoded) > maxOverrideValue {
		timed.Value = ""
	}
	var add []override
	if !timed.Until.IsZero() {
		add = append(add, timed)
	}

	replaces := slices.ContainsFunc(d.overrides.list, func(other override) bool { return other.sharesSlot(timed) && !other.is(timed) })
	err := d.editOverrides(ctx, out, timed.sharesSlot, add...)
	d.locked(func() {
		if d.session == s && !o.verified.IsZero() {
			_ = d.show(out, o) // for the end time; the next poll reports an error
		}
	})
	if err != nil && replaces {
		return model.Errorf(model.KindUnknownFate, "it was written, but after a restart the earlier end time may apply: %v", err)
	}
	return nil
}

// endOverrides releases those that are due.
func (d *device) endOverrides(ctx context.Context, out outlet) time.Duration {
	if d.restore(ctx, out) != nil { // the poll reports it
		return overrideRetry
	}
	var book overrideBook
	d.locked(func() { book = d.overrides })
	if len(book.list) == 0 && !book.unsaved {
		d.warn(topicOverrides, nil)
		return idle
	}

	if book.unsaved && d.commanding.Take(ctx) == nil {
		d.warn(topicOverrides, d.editOverrides(ctx, out, none))
		d.commanding.Free()
	}

	due, next := book.list, time.Now().Add(idle)
	if at := slices.IndexFunc(due, func(o override) bool { return o.Until.After(time.Now()) }); at >= 0 {
		due, next = due[:at], due[at].Until
	}
	if len(due) > 0 {
		d.warn(topicOverrides, d.releaseAll(ctx, out, due))
		_ = d.reportAlarms(ctx, out) // it sets the warning
	}
	return min(time.Until(next), overrideRetry)
}

const topicOverrides = "ending overrides"

func (d *device) releaseAll(ctx context.Context, out outlet, due []override) (failure error) {
	s, err := d.connect(ctx, out)
	if err != nil {
		return err
	}

	for _, timed := range due {
		if err := s.Ping(ctx); err != nil {
			return err
		}
		if err := d.release(ctx, out, s, timed); err != nil {
			failure = err
		}
	}
	return failure
}

// release needs no description, so it also works for an object that is no longer shown.
func (d *device) release(ctx context.Context, out outlet, s *session, timed override) error {
	if err := d.commanding.Take(ctx); err != nil {
		return err
	}
	defer d.commanding.Free()
	if !slices.Contains(d.overrides.list, timed) {
		return nil // replaced meanwhile
	}

	outcome, err := s.relinquish(ctx, timed)
	if err != nil {
		return err
	}

	err = d.editOverrides(ctx, out, func(other override) bool { return other == timed })
	var o *object
	d.locked(func() {
		message := fmt.Sprintf("%s: the timed override has ended, and priority %d %s", d.title(timed.Object, ""), timed.Priority, outcome)
		d.note(timed.Object, &eventOverrideEnded, model.SeverityInfo, message, model.Int64(int64(timed.Priority)))
		if shown := d.objects[timed.Object]; shown != nil && shown.isReadable() {
			o = shown
		}
	})
	if o != nil {
		_, _ = d.reread(ctx, out, s, o) // or the next poll does
	}
	return err
}

// relinquish empties an override's slot unless that has another's value, and says which it was.
func (s *session) relinquish(ctx context.Context, timed override) (outcome string, err error) {
	bare := description{objectType: objectTypes[timed.Object.Type()], scale: 1}
	slot := func() string { // empty if it cannot be read
		value := s.Get(ctx, client.Ref{Object: timed.Object, Property: wire.PriorityArray}.At(uint32(timed.Priority))).Value
		switch len(value) {
		case 1:
			return bare.slotText(value[0])
		case lowestPriority: // the device ignores the index
			return bare.slotText(value[timed.Priority-1])
		}
		return ""
	}

	before := slot()
	if before != "" && !timed.owns(before) {
		return "was left, because another value has been written there since", nil
	}
	if err := s.write(ctx, timed.Object, wire.Null(), timed.Priority); err != nil {
		return "", err
	}
	if before != "" && slot() == before {
		return "", errNotReleased()
	}
	return "was released", nil
}

// overdueAlarms is called with mu held.
func (d *device) overdueAlarms() []devices.Alarm {
	var list []devices.Alarm
	overdue := slices.DeleteFunc(slices.Clone(d.overrides.list), func(o override) bool { return !o.isOverdue() })
	all := slices.Concat(overdue, d.alarms.ended)
	for i, timed := range all {
		if slices.ContainsFunc(all[:i], timed.sharesSlot) {
			continue
		}
		list = append(list, devices.Alarm{
			Key: fmt.Sprintf("%s override %d", timed.Object, timed.Priority), Child: d.childOf(timed.Object),
			Active: i < len(overdue), Severity: model.SeverityError,
			Message: fmt.Sprintf("%s: the override at priority %d was to end at %s, and cannot be released",
				d.title(timed.Object, ""), timed.Priority, timed.Until.UTC().Format(time.RFC3339)),
		})
	}
	return list
}
