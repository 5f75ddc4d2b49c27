package bacnet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// endOverrides releases those that are due.
func (d *device) endOverrides(ctx context.Context, out outlet) time.Duration {
	if d.restore(ctx, out) != nil { // the poll reports it
		return overrideRetry
	}
	var book overrideBook
	d.locked(func() { book = d.overrides })
	if len(book.list) == 0 && !book.unsaved {
		d.warn(topicOverrides, nil)
		d.warn(topicStoring, nil)
		return idle
	}

	if d.commanding.Take(ctx) != nil {
		return idle
	}
	err := d.editOverrides(ctx, out, every, d.checkedOverrides()...)
	book = d.overrides
	d.commanding.Free()
	d.warn(topicStoring, err)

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

const (
	topicOverrides = "ending overrides"
	topicStoring   = "storing overrides"
)

// checkedOverrides returns the overrides with Lost as the priority arrays show it.
func (d *device) checkedOverrides() []override {
	d.mu.Lock()
	defer d.mu.Unlock()
	list := slices.Clone(d.overrides.list)
	for i, timed := range list {
		if o := d.objects[timed.Object]; o != nil && o.slots != nil && timed.Value != "" {
			list[i].Lost = o.slots[timed.Priority] == ""
		}
	}
	return list
}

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
		if !slices.ContainsFunc(d.overrides.list, timed.sharesSlot) || outcome == released { // or that value is the node's own
			d.note(timed.Object, &eventOverrideEnded, model.SeverityInfo, message, model.Int64(int64(timed.Priority)))
		}
		if shown := d.objects[timed.Object]; shown != nil && shown.isReadable() {
			o = shown
		}
	})
	if o != nil {
		_, _ = d.reread(ctx, out, s, o) // or the next poll does
	}
	return err
}

const released = "was released"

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
	return released, nil
}

// overrideAlarms is called with mu held.
func (d *device) overrideAlarms() []devices.Alarm {
	var list []devices.Alarm
	active := slices.DeleteFunc(slices.Clone(d.overrides.list), func(o override) bool { return !o.isAlarming() })
	all := slices.Concat(active, d.alarms.ended)
	for i, timed := range all {
		if slices.ContainsFunc(all[:i], timed.sharesSlot) {
			continue
		}

		severity, what := model.SeverityError, "and cannot be released"
		if timed.Lost {
			severity, what = model.SeverityWarning, "but the device no longer has it: write it again, or release it"
		}
		message := fmt.Sprintf("%s: the override at priority %d was to end at %s, %s",
			d.title(timed.Object, ""), timed.Priority, timed.Until.UTC().Format(time.RFC3339), what)
		list = append(list, devices.Alarm{
			Key: fmt.Sprintf("%s override %d", timed.Object, timed.Priority), Child: childOf(timed.Object),
			Active: i < len(active), Severity: severity, Message: message,
		})
	}
	return list
}
