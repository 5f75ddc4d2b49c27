package bacnet

import (
	"context"
	"encoding/json"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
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
	// ignoredAfter is when a value that has not reached its slot no longer will.
	ignoredAfter = 30 * time.Second
)

// override is a priority that the node has to put back or release. It is stored as JSON.
type override struct {
	Object   wire.Object `json:"object"`
	Priority int         `json:"priority"`
	Until    time.Time   `json:"until"`
	// Value is set once the array has shown the value as written. Any other there is then not the node's.
	Value string `json:"value,omitempty"`
	// Lost is set while the slot is empty before its time, as after a restart of the device.
	Lost bool `json:"lost,omitempty"`

	// An older release neither stores nor reads the rest, and its overrides are released.
	predecessor
	Sent     string `json:"sent,omitempty"`     // the digest of the value; once it is Seen, as the device has stored it
	Seen     bool   `json:"seen,omitempty"`     // no other value than Sent can be the node's
	Returned bool   `json:"returned,omitempty"` // the device has acknowledged the write of Replaced

	began time.Time
}

func (o override) sharesSlot(other override) bool {
	return o.Object == other.Object && o.Priority == other.Priority
}

func (o override) is(other override) bool { return o.sharesSlot(other) && o.Until.Equal(other.Until) }

func (o override) isOverdue() bool { return time.Since(o.Until) >= overdueAfter }

func (o override) isAlarming() bool { return o.Lost || o.isOverdue() }

// owns reports whether what a slot holds counts as the override's value.
func (o override) owns(slot string) bool {
	switch {
	case slot == "":
		return false
	case o.Sent == "":
		return o.Value == "" || o.Value == slot
	}
	return o.Sent == digest(slot) || o.mayBeAltered() && o.Replaced == ""
}

// mayBeAltered reports whether the device may have limited or rounded the value without the node seeing it.
func (o override) mayBeAltered() bool { return !o.Seen && !objectTypes[o.Object.Type()].hasStates() }

// see records what the device has stored.
func (o *override) see(slot string) {
	o.Sent, o.Seen = digest(slot), true
	if o.Sent == slot {
		o.Value = slot
	}
}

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
			if old.isAlarming() && !slices.Contains(list, old) {
				d.endAlarm(d.overrideAlarm(old))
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

func every(override) bool { return true }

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

// settle replaces the earlier overrides of a slot that has been written. One whose value is still there
// stays, since the device may have ignored the write.
func (d *device) settle(ctx context.Context, out outlet, s *session, c *instruction, timed override, after *reading) error {
	slot, taken := c.stored(after)
	isOver := func(other override) bool {
		stays := !taken && other.Seen && other.owns(slot)
		return other.sharesSlot(timed) && !stays
	}

	o := c.object
	if taken {
		timed.see(slot)
	}
	var add []override
	if !timed.Until.IsZero() {
		add = append(add, timed)
	}

	replaces := slices.ContainsFunc(d.overrides.list, func(other override) bool { return other.sharesSlot(timed) && !other.is(timed) })
	err := d.editOverrides(ctx, out, isOver, add...)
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
