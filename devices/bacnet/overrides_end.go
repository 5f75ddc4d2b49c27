package bacnet

import (
	"context"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
)

// endOverrides is the job that ends the overrides that are due.
func (d *device) endOverrides(ctx context.Context, out publisher) time.Duration {
	if d.restore(ctx, out) != nil { // the poll reports it
		return overrideRetry
	}
	var table overrideTable
	d.locked(func() { table = d.overrides })
	if len(table.list) == 0 && !table.unsaved {
		d.warn(topicOverrides, nil)
		d.warn(topicStoring, nil)
		return idle
	}

	if d.commanding.Take(ctx) != nil {
		return idle
	}
	err := d.editOverrides(ctx, out, matchAll, d.checkedOverrides()...)
	table = d.overrides
	d.commanding.Free()
	d.warn(topicStoring, err)

	due, next := table.list, time.Now().Add(idle)
	if i := slices.IndexFunc(due, func(o override) bool { return o.Until.After(time.Now()) }); i >= 0 {
		due, next = due[:i], due[i].Until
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

// checkedOverrides returns the overrides with Seen and Lost as the priority arrays show them.
func (d *device) checkedOverrides() []override {
	d.mu.Lock()
	defer d.mu.Unlock()
	list := slices.Clone(d.overrides.list)
	for i, timed := range list {
		o := d.objects[timed.Object]
		if o == nil || o.slots == nil {
			continue
		}

		switch slot := o.slots[timed.Priority]; {
		case timed.Seen || timed.Value != "":
			list[i].Lost = slot == ""
		case timed.Sent == "":
		case timed.Sent == digest(slot):
			list[i].markSeen(slot)
		case timed.mayBeAltered() && slot == timed.Replaced:
			list[i].Seen = o.verified.Sub(timed.began) > ignoredAfter
		}
	}
	return list
}

func (d *device) releaseAll(ctx context.Context, out publisher, due []override) (failure error) {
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

// release ends one override. It needs no description, so it also works for an object that is no
// longer shown.
func (d *device) release(ctx context.Context, out publisher, s *session, timed override) error {
	if err := d.commanding.Take(ctx); err != nil {
		return err
	}
	defer d.commanding.Free()
	if !slices.Contains(d.overrides.list, timed) {
		return nil // replaced meanwhile
	}

	end, err := d.endSlot(ctx, out, s, timed)
	if err != nil {
		return err
	}

	var o *object
	d.locked(func() {
		d.noteEnd(timed, end)
		if shown := d.objects[timed.Object]; shown != nil && shown.isReadable() {
			o = shown
		}
	})
	if timed.Replaced != "" {
		_ = d.flush(ctx, out) // so that no crash loses both the override and its alert; recordEvents reports an error
	}

	err = d.editOverrides(ctx, out, func(other override) bool {
		alsoEnded := end != endLeave && other.sharesSlot(timed) && other.predecessor == timed.predecessor
		return other == timed || alsoEnded
	})
	if o != nil {
		_, _ = d.reread(ctx, out, s, o) // or the next poll does
	}
	return err
}

// noteEnd records the end of an override, and raises an alert if a user has to decide. The caller
// holds mu.
func (d *device) noteEnd(timed override, end ending) {
	earlier := setValue{Object: timed.Object, Priority: timed.Priority, Value: digest(timed.Replaced)}
	hasSibling := slices.ContainsFunc(d.overrides.list, func(other override) bool { return other.sharesSlot(timed) && other != timed })

	outcome := "was released"
	switch {
	case end == endRestore:
		outcome = "holds " + d.formatSlot(timed.Object, timed.Replaced) + " again"
	case end == endRelease:
		earlier.Alert = alertWithheld
	case hasSibling: // the value there may be the node's own
		return
	default:
		outcome = "was left, because another value has been written there since"
		if timed.mayBeAltered() {
			earlier.Alert = alertUnclear
		}
	}

	if earlier.Alert != "" && earlier.Value != "" {
		d.addSet(earlier)
	}
	message := fmt.Sprintf("%s: the timed override has ended, and priority %d %s", d.title(timed.Object, ""), timed.Priority, outcome)
	d.queueEvent(timed.Object, &eventOverrideEnded, model.SeverityInfo, message, model.Int64(int64(timed.Priority)))
}

// commandAlarms returns the alarms about the node's own commands. The caller holds mu.
func (d *device) commandAlarms() []devices.Alarm {
	var all []devices.Alarm
	for _, timed := range d.overrides.list {
		if timed.isAlarming() {
			all = append(all, d.overrideAlarm(timed))
		}
	}
	for _, set := range d.state.Sets.all() {
		if set.Alert != "" {
			all = append(all, d.setAlarm(set))
		}
	}

	listed := map[string]bool{}
	return slices.DeleteFunc(append(all, d.alarms.ended...), func(a devices.Alarm) bool {
		repeated := listed[a.Key]
		listed[a.Key] = true
		return repeated
	})
}

// endAlarm queues one of commandAlarms to be reported as over. The caller holds mu.
func (d *device) endAlarm(a devices.Alarm) {
	a.Active = false
	a.Awaiting = devices.AwaitingNone
	a.Announced = false
	d.alarms.ended = append(d.alarms.ended, a)
}

// overrideAlarm returns the alarm for an override that is lost or overdue. The caller holds mu.
func (d *device) overrideAlarm(timed override) devices.Alarm {
	severity, what := model.SeverityError, "and cannot be released"
	switch {
	case timed.Lost:
		severity = model.SeverityWarning
		what = "but the device no longer has it: write it again, or release it"
	case timed.Replaced != "" && !timed.Withheld:
		what = "and " + d.formatSlot(timed.Object, timed.Replaced) + " cannot be put back"
	}

	message := fmt.Sprintf("%s: the override at priority %d was to end at %s, %s",
		d.title(timed.Object, ""), timed.Priority, timed.Until.UTC().Format(time.RFC3339), what)
	return devices.Alarm{
		Key: fmt.Sprintf("%s override %d", timed.Object, timed.Priority), Child: childOf(timed.Object),
		Active: true, Severity: severity, Message: message,
	}
}
