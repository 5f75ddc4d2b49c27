package bacnet

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

var (
	eventDevice       = model.EventType{Name: "device", Description: "The device has restarted or changed its address, or a gap in history could not be filled."}
	eventNotification = model.EventType{Name: "notification", Description: "An event notification of the device.", Fields: []model.Field{
		field("type", model.TypeString, "alarm, event or acknowledgement."),
		field("from", model.TypeString, "The event state before."),
		field("to", model.TypeString, "The event state now."),
		field("priority", model.TypeInt64, "Its priority, from 0 (highest) to 255."),
		field("device_time", model.TypeString, "Its time by the device's clock."),
		optional("watched", model.TypeString, "Of an event enrollment: the object that it watches, or * if that is not known."),
	}}
	eventDoor = model.EventType{Name: "door", Description: "A door's position, lock or alarm state has changed.", Fields: []model.Field{
		field("variable", model.TypeString, "door, lock or door_alarm."),
		field("from", model.TypeString, "The state before."),
		field("to", model.TypeString, "The state now."),
	}}
	eventAccess = model.EventType{Name: "access", Description: "An access point has granted or denied access.", Fields: []model.Field{
		field("event", model.TypeString, "Such as granted or denied-unknown-credential."),
		field("credential", model.TypeString, "The credential's object, if the device knows it."),
	}}
	eventOverrideEnded = model.EventType{Name: "override-ended", Description: "A timed override has ended.", Fields: []model.Field{
		field("priority", model.TypeInt64, "Its priority."),
	}}
	eventSetLost   = model.EventType{Name: "set-lost", Description: "The object no longer has a value that the node has set."}
	eventRedefined = model.EventType{Name: "redefined", Description: "The object's name or the names of its states have changed."}
)

// maxUnrecorded is how many events wait for the disk. Beyond it, notifications are not confirmed.
const maxUnrecorded = 1000

// journal holds what a device has yet to write to the event log.
type journal struct {
	pending []pendingEvent
	dropped int
	seen    recentHashes    // notifications and access events that were taken
	saved   persistentState // the state as it was last stored
}

type pendingEvent struct {
	object wire.Object
	event  model.Event
}

// queueEvent queues an event, whose fields are in the order of its type. The caller holds mu.
func (d *device) queueEvent(id wire.Object, t *model.EventType, severity model.Severity, message string, fields ...model.Value) {
	// On the device's own context, the event would escape the rules for the object's path.
	if childOf(id) != "" && d.objects[id] == nil {
		if !d.shows(id) || len(d.objects) >= client.MaxArray {
			return
		}
		d.addObject(id)
		d.listDue = time.Time{}
	}
	if len(d.journal.pending) >= maxUnrecorded {
		d.journal.dropped++
		return
	}

	event := model.Event{Time: model.TimeOf(time.Now()), Source: id.String(), Name: t.Name, Severity: severity, Message: model.String(message).Text()}
	for i, v := range fields {
		event.Fields = append(event.Fields, model.Argument{Name: t.Fields[i].Name, Value: v})
	}
	d.journal.pending = append(d.journal.pending, pendingEvent{id, event})
	d.wake(jobEvents)
}

func (d *device) queueDeviceEvent(severity model.Severity, format string, args ...any) {
	d.queueEvent(wire.Device.Instance(d.instance), &eventDevice, severity, fmt.Sprintf(format, args...))
}

func (d *device) recordEvents(ctx context.Context, out publisher) time.Duration {
	err := d.flush(ctx, out)
	d.warn("storing events", err)
	locksErr := d.driver.known.save(ctx, d.driver.Locks)
	d.warn("storing door locks", locksErr)
	if err != nil || locksErr != nil {
		return 5 * time.Second
	}
	return idle
}

// flush returns when the queued events and the device's persistent state are on disk.
func (d *device) flush(ctx context.Context, out publisher) error {
	if err := d.recording.Take(ctx); err != nil {
		return err
	}
	defer d.recording.Free()

	for {
		to, events, err := d.nextEvents(out)
		if len(events) == 0 {
			return errors.Join(err, d.saveState(ctx, out))
		}
		if err := to.Record(ctx, events, nil); err != nil {
			return err
		}

		d.locked(func() {
			d.journal.pending = slices.Delete(d.journal.pending, 0, len(events))
			if dropped := d.journal.dropped; dropped > 0 {
				d.journal.dropped = 0
				d.queueDeviceEvent(model.SeverityError, "%d events were dropped, because the event log could not be written", dropped)
			}
		})
	}
}

// nextEvents returns the next queued events of one context, and its publisher. An object's events go to
// its own context, so that a rule which hides the object also hides them.
func (d *device) nextEvents(out publisher) (to devices.Publisher, events []model.Event, err error) {
	d.mu.Lock()
	defer d.mu.Unlock()
	pending := d.journal.pending
	if len(pending) == 0 {
		return nil, nil, nil
	}

	to = out.Publisher
	if o := d.objects[pending[0].object]; o != nil {
		if to, err = out.forObject(o); err != nil {
			return nil, nil, err
		}
		to.Publish(nil) // creates the context if that is pending
	}
	for i := 0; i < len(pending) && pending[i].object == pending[0].object; i++ {
		events = append(events, pending[i].event)
	}
	return to, events, nil
}

func (d *device) saveState(ctx context.Context, out publisher) error {
	var now, saved persistentState
	d.locked(func() { now, saved = d.state, d.journal.saved })
	if now == saved {
		return nil
	}

	mark, err := json.Marshal(now)
	if err == nil {
		err = out.Record(ctx, nil, mark)
	}
	if err == nil {
		d.locked(func() { d.journal.saved = now })
	}
	return err
}
