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
	// ignoredAfter is the time after which a value that has not appeared in its slot counts as ignored by
	// the device.
	ignoredAfter = 30 * time.Second
)

// override is a timed write: at its end time, the node has to release its priority or put back the
// earlier value. It is stored as JSON.
type override struct {
	Object   wire.Object `json:"object"`
	Priority int         `json:"priority"`
	Until    time.Time   `json:"until"`
	// Value is set once the priority array has shown the value as written. From then on, any other value
	// in that slot is not the node's.
	Value string `json:"value,omitempty"`
	// Lost is set while the slot is empty before its time, as after a restart of the device.
	Lost bool `json:"lost,omitempty"`

	// Older releases neither store nor read the remaining fields, so their overrides end with a release.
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

// markSeen records the value as the device has stored it.
func (o *override) markSeen(slot string) {
	o.Sent, o.Seen = digest(slot), true
	if o.Sent == slot {
		o.Value = slot
	}
}

// overrideTable holds a device's timed overrides. A slot has several if the outcome of a write is
// unknown. Changing the table requires the commanding lock as well as mu.
type overrideTable struct {
	list    []override // replaced, never modified
	version int
	unsaved bool
}

func (b *overrideTable) load(ctx context.Context, from devices.Publisher) error {
	stored, err := devices.LoadObligations(ctx, from)
	if err != nil || len(stored.State) == 0 {
		return err
	}
	return json.Unmarshal(stored.State, &b.list)
}

// endOf returns when the node will release a priority, or no value.
func (b *overrideTable) endOf(o *object, priority int) model.Value {
	for _, timed := range b.list {
		if timed.sharesSlot(override{Object: o.id, Priority: priority}) && timed.owns(o.slots[priority]) {
			return model.Instant(model.TimeOf(timed.Until))
		}
	}
	return model.Value{}
}

// editOverrides removes and adds overrides. If the change cannot be saved, it still applies in memory,
// and is saved later.
func (d *device) editOverrides(ctx context.Context, out publisher, remove func(override) bool, add ...override) error {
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
		*b = overrideTable{list: list, version: b.version + 1, unsaved: err != nil}
		out.Publish([]devices.Update{{Variable: variableTimed, Value: model.Int64(int64(len(list))), Source: model.TimeOf(time.Now())}})
	})
	if out.scope != scopeStream {
		d.wake(jobOverrides)
	}
	return err
}

func matchNone(override) bool { return false }

func matchAll(override) bool { return true }

// storeOverride stores an end time before its value is written, so that a crash cannot leave the value
// in the device for good.
func (d *device) storeOverride(ctx context.Context, out publisher, timed override) error {
	switch {
	case timed.Until.IsZero():
		return nil
	case len(d.overrides.list) >= maxOverrides:
		return model.Errorf(model.KindExhausted, "nothing was written: the device has %d timed overrides, which is the limit", maxOverrides)
	}

	if err := d.editOverrides(ctx, out, matchNone, timed); err != nil {
		d.withdrawOverride(ctx, out, timed)
		return model.Errorf(model.KindUnavailable, "nothing was written, because the end time cannot be stored: %v", err)
	}
	return nil
}

// withdrawOverride undoes storeOverride. An earlier override with the same end time stays.
func (d *device) withdrawOverride(ctx context.Context, out publisher, timed override) {
	found := false
	_ = d.editOverrides(ctx, out, func(other override) bool { // endOverrides saves it later
		first := other == timed && !found
		found = found || first
		return first
	})
}

// replaceOverrides replaces the earlier overrides of a slot that has been written. One whose value is
// still there stays, since the device may have ignored the write.
func (d *device) replaceOverrides(ctx context.Context, out publisher, s *session, c *writeCommand, timed override, after *reading) error {
	slot, taken := c.stored(after)
	isOver := func(other override) bool {
		stays := !taken && other.Seen && other.owns(slot)
		return other.sharesSlot(timed) && !stays
	}

	o := c.object
	if taken {
		timed.markSeen(slot)
	}
	var add []override
	if !timed.Until.IsZero() {
		add = append(add, timed)
	}

	replaces := slices.ContainsFunc(d.overrides.list, func(other override) bool { return other.sharesSlot(timed) && !other.is(timed) })
	err := d.editOverrides(ctx, out, isOver, add...)
	d.locked(func() {
		if d.session == s && !o.verified.IsZero() {
			_ = d.publishObject(out, o) // for the end time; the next poll reports an error
		}
	})
	if err != nil && replaces {
		return model.Errorf(model.KindUnknownFate, "it was written, but after a restart the earlier end time may apply: %v", err)
	}
	return nil
}
