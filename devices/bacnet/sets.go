package bacnet

import (
	"context"
	"fmt"
	"slices"
	"strconv"
	"time"

	"banyan/devices"
	"banyan/internal/bacnet/wire"
	"banyan/internal/command"
	"banyan/model"
)

// maxSets keeps the device's persistent state within the size of a mark.
const maxSets = 400

// The reasons why a set value needs a user's attention.
const (
	alertRestart  = "restart"  // the device has lost it in a restart
	alertGone     = "gone"     // it is gone from a device that does not tell of its restarts
	alertWithheld = "withheld" // an override has replaced it, and has not put it back
	alertUnclear  = "unclear"  // an override has replaced it, and may still be there
)

// setValue is a value that should stay in the device: one that the node has written without an end
// time, or that an override has not put back. The node never writes it again. It is stored as JSON.
type setValue struct {
	Object   wire.Object `json:"object"`
	Priority int         `json:"priority,omitempty"`
	Value    string      `json:"value"`           // a digest
	Boot     uint32      `json:"boot,omitempty"`  // the device's last restart when it had the value; see bootOf
	Alert    string      `json:"alert,omitempty"` // empty while the device has it
	Since    int64       `json:"since,omitempty"` // when the alert began, in Unix milliseconds

	checked checkpoint
}

// setValues has at most one value for each slot, the oldest first. It is replaced, never modified.
type setValues []setValue

func (l *setValues) all() setValues {
	if l == nil {
		return nil
	}
	return *l
}

func (l *setValues) find(id wire.Object, priority int) (setValue, bool) {
	for _, set := range l.all() {
		if set.Object == id && set.Priority == priority {
			return set, true
		}
	}
	return setValue{}, false
}

// forgetSet stops watching a slot, and ends its alert. The caller holds mu.
func (d *device) forgetSet(id wire.Object, priority int) {
	old, found := d.state.Sets.find(id, priority)
	if !found {
		return
	}

	d.state.Sets = new(slices.DeleteFunc(slices.Clone(*d.state.Sets), func(set setValue) bool { return set == old }))
	d.wake(jobEvents)
	if old.Alert != "" {
		d.endAlarm(d.setAlarm(old))
		d.wake(jobAlarms)
	}
}

// addSet starts to watch a value, and reports whether another had to be dropped for it. The caller
// holds mu.
func (d *device) addSet(set setValue) (displaced bool) {
	d.forgetSet(set.Object, set.Priority)
	if list := d.state.Sets.all(); len(list) >= maxSets {
		oldest := list[max(0, slices.IndexFunc(list, func(other setValue) bool { return other.Alert == "" }))]
		d.forgetSet(oldest.Object, oldest.Priority)
		displaced = true
	}

	if set.Alert != "" {
		set.Boot, set.Since = 0, time.Now().UnixMilli()
		d.wake(jobAlarms)
	}
	d.state.Sets = new(append(slices.Clone(d.state.Sets.all()), set))
	d.wake(jobEvents, jobSets)
	return displaced
}

// updateSetAfter is called after a command. A release ends the watch on its slot, and any command ends
// the slot's alert.
func (d *device) updateSetAfter(c *writeCommand) {
	d.mu.Lock()
	defer d.mu.Unlock()
	c.object.unconfirmedCommand = c
	if set, _ := d.state.Sets.find(c.object.id, c.priority); set.Alert != "" || c.releases() || c.isPulse() {
		d.forgetSet(c.object.id, c.priority)
	}
}

// rememberSet starts to watch the value of a command without an end time, once a reading shows that the
// device has taken it.
func (d *device) rememberSet(ctx context.Context, s *session, c *writeCommand, after *reading) {
	d.mu.Lock()
	defer d.mu.Unlock()
	stays := c.until.IsZero() && !c.releases() && !c.isPulse()
	if !stays || c.object.unconfirmedCommand != c {
		return
	}
	text, taken := c.stored(after)
	if !taken {
		return
	}

	c.object.unconfirmedCommand = nil
	set := setValue{Object: c.object.id, Priority: c.priority, Value: digest(text), Boot: bootOf(d.heartbeat.restarted), checked: d.checkpoint(s)}
	if d.addSet(set) {
		command.Warn(ctx, fmt.Sprintf("the node watches only the last %d values that it has set on a device, and has dropped the oldest", maxSets))
	}
}

// formatSlot is description.formatSlot for an object that may not be described. The caller holds mu.
func (d *device) formatSlot(id wire.Object, text string) string {
	if o := d.objects[id]; o != nil && o.desc != nil {
		return o.desc.formatSlot(text)
	}
	return text
}

// nameSet names a set value at the start of a message. The caller holds mu.
func (d *device) nameSet(set setValue) string {
	text := d.title(set.Object, "") + ": " + d.formatSlot(set.Object, set.Value)
	if set.Priority != 0 {
		text += fmt.Sprintf(" at priority %d", set.Priority)
	}
	return text
}

var setAlertTexts = map[string]string{
	alertRestart:  "was lost when the device restarted",
	alertGone:     "is gone, possibly because the device has restarted",
	alertWithheld: "was not put back after a timed override, and the priority is released",
	alertUnclear:  "was not put back after a timed override, because it is unclear whose value is there now",
}

// setAlarm returns the alarm for a set value that has an alert. The caller holds mu.
func (d *device) setAlarm(set setValue) devices.Alarm {
	return devices.Alarm{
		Key: fmt.Sprintf("%s set %d", set.Object, set.Priority), Child: childOf(set.Object), Occurrence: strconv.FormatInt(set.Since, 10),
		Active: true, Awaiting: devices.AwaitingAlarm, Announced: true, Severity: model.SeverityWarning,
		Message: fmt.Sprintf("%s %s: write it again if it is still wanted, or acknowledge this alert", d.nameSet(set), setAlertTexts[set.Alert]),
	}
}

// acknowledgeSet ends the alert about a value that a user has decided to do without.
func (d *device) acknowledgeSet(key, occurrence string) {
	d.mu.Lock()
	defer d.mu.Unlock()
	for _, set := range d.state.Sets.all() {
		if alarm := d.setAlarm(set); set.Alert != "" && alarm.Key == key && alarm.Occurrence == occurrence {
			d.forgetSet(set.Object, set.Priority)
		}
	}
}
