package bacnet

import (
	"cmp"
	"context"
	"errors"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

var notifyTypes = wire.Names{notifyAlarm: "alarm", notifyEvent: "event", notifyAck: "acknowledgement"}

// Event types that get special handling.
const (
	typeBufferReady = 10
	typeAccessEvent = 13
)

// handleEvent handles an event notification, and confirms it once its event and its alert are stored.
func (d *device) handleEvent(ctx context.Context, out publisher, n *client.Notice) {
	taken := false
	d.locked(func() {
		if n.From == d.state.Place.address() && len(d.journal.pending) < maxUnrecorded {
			taken = d.noteNotification(n)
		}
	})
	if taken && errors.Join(d.reportAlarms(ctx, out), d.flush(ctx, out)) == nil {
		n.Confirm()
	}
}

// noteNotification records a notification, and returns false if it is not valid. The caller holds mu.
func (d *device) noteNotification(n *client.Notice) bool {
	body := n.Body
	id, hasID := body.Field(2).Object()
	state, hasState := body.Field(11).Unsigned()
	kind, hasKind := body.Field(8).Unsigned()
	if !hasID || !hasState || !hasKind {
		n.Discard()
		return false
	}
	eventType, _ := body.Field(6).Unsigned()
	if eventType == typeBufferReady || n.Confirmed && d.journal.seen.repeats(fingerprint(n), repeatWithin) {
		return true
	}

	if values := body.Field(12).List.Field(typeAccessEvent).List; len(values) > 0 {
		event, _ := values.Field(0).Unsigned()
		tag, _ := values.Field(2).Unsigned()
		d.noteTransaction(id, event, tag, credentialOf(values.Field(4).List))
		if kind == notifyEvent {
			return true
		}
	}

	t := transition{stamp: string(wire.Encode(body.Field(3).List...)), state: state, text: textOf(body.Field(7), d.encoding)}
	t.priority, _ = body.Field(5).Unsigned()
	t.unacked, _ = body.Field(9).Bool()
	t.notified = t.unacked
	d.noteTransition(id, kind, &t, body)
	if d.alarmMode != alarmsOff {
		d.applyTransition(id, kind, t)
	}
	return true
}

func (d *device) noteTransition(id wire.Object, kind uint64, t *transition, body wire.List) {
	severity := model.SeverityInfo
	message := t.message(d.title(id, ""), transitionTo(t.state))
	switch {
	case kind == notifyAck:
		message += ", acknowledged"
	case kind == notifyAlarm && t.state != stateNormal:
		severity = severityOf(t.priority, t.state)
	}

	deviceTime := ""
	if at, ok := body.Field(3).List.At(0).List.DateTime(); ok {
		deviceTime = at.Format(time.DateTime)
	}
	fields := []model.Value{
		model.String(notifyTypes.Of(kind, "type")), model.String(nameOf(body.Field(10), wire.EventStates, "state")),
		model.String(wire.EventStates.Of(t.state, "state")), model.Int64(int64(min(t.priority, 255))), model.String(deviceTime),
	}
	if watched := d.watchedBy(id); watched != "" {
		fields = append(fields, model.String(watched))
	}
	d.queueEvent(id, &eventNotification, severity, message, fields...)
}

// applyTransition updates the alarm table with a notified transition or acknowledgement.
func (d *device) applyTransition(id wire.Object, kind uint64, t transition) {
	a := d.alarms.byObject[id]
	switch {
	case kind == notifyAck && a != nil:
		a.transitions[transitionTo(t.state)].unacked = false
		a.transitions[transitionTo(t.state)].notified = true
	case kind == notifyAlarm && (a != nil || len(d.alarms.byObject) < client.MaxArray):
		a = cmp.Or(a, &alarm{})
		a.state = t.state
		a.transitions[transitionTo(t.state)] = t
		d.alarms.byObject[id] = a
	default:
		return
	}

	a.changed = time.Now()
	if o := d.objects[id]; o != nil {
		o.verified = time.Time{}
	}
}
