package bacnet

import (
	"context"
	"math"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

// covTrust records how far an object's notifications can be trusted. It outlasts a subscription,
// since a retransmitted notification can arrive after the subscription has ended.
type covTrust struct {
	newest    stamp
	readAhead bool // a read has shown a change that no notification has brought yet
	disputed  bool // a read is due, to check what a notification has claimed
	repeated  bool // that read is a second attempt, and the last, since the value may never be steady
}

// handleCOV applies a COV notification.
func (d *device) handleCOV(out publisher, n *client.Notice) {
	d.mu.Lock()
	defer d.mu.Unlock()
	s := d.session
	id, ok := n.Body.Field(2).Object()
	if s == nil || n.From != s.Address || !ok {
		return
	}

	r := objectRead{object: d.objects[id]}
	for _, record := range n.Body.Field(4).List.Split(0) {
		index, indexed := record.Field(1).Unsigned()
		whole := !indexed || index == math.MaxUint32 // some stacks send their own marker for no index
		if property, ok := record.Field(0).Unsigned(); ok && whole {
			r.list = append(r.list, wire.Property(property))
			r.results = append(r.results, client.Result{Value: record.Field(2).List, Arrival: n.Arrival})
		}
	}

	switch o := r.object; {
	case id == s.Device && slices.Contains(r.list, wire.TimeOfDeviceRestart):
		d.heartbeat.restarted = ""
		d.noteRestart()
	case o == nil || !o.isReadable() || o.unresponsive:
	case !d.useCOV || !slices.Contains(r.list, valueProperty(id.Type())):
		o.verified = time.Time{}
	default:
		d.applyOrDispute(out, s, r, n)
	}
}

// applyOrDispute publishes a notification, unless it may be older or less complete than the published
// state. In that case it schedules a read, which decides. The caller holds mu.
func (d *device) applyOrDispute(out publisher, s *session, r objectRead, n *client.Notice) {
	o, claimed := r.object, *r.object
	claimed.update(r.list, r.results)

	repeated := n.Confirmed && s.cov.seen.repeats(fingerprint(n), repeatWithin)
	order := older
	if !repeated {
		s.cov.lastNotified = n.Time
		o.cov.missedAt = time.Time{}
		order = s.cov.order(o, stampOf(n))
	}
	if order != older || !o.cov.isLive() {
		o.cov.note(&claimed.reading)
	}

	mayBeOlder := order != newer || o.trust.readAhead
	switch {
	case claimed.hasSameState(o):
		o.trust.readAhead = o.trust.readAhead && order == older
		if order == newer && !r.lacksFlags() {
			d.apply(r)
		}
	case mayBeOlder, r.lacksFlags(), claimed.hidesFaultOf(o):
		if !repeated {
			d.noteWithheld(o, &claimed)
		}
		d.dispute(o)
		return
	default:
		d.apply(r)
	}
	_ = d.publishObject(out, o) // the next poll reports it
}

// order says whether a notification is newer or older than the newest one of its object.
func (c *covState) order(o *object, now stamp) sequence {
	last := o.trust.newest
	order := now.after(last)
	if order == older {
		return older
	}

	o.trust.newest = now
	c.countsDown = c.countsDown || now.countsDownFrom(last)
	if c.countsDown && o.cov.isLive() && now.isDelayed(o.cov.expires) {
		return unordered
	}
	return order
}

// note records what the device has notified, whether or not that is published.
func (c *subscription) note(r *reading) {
	if !c.notified.IsNone() && !c.notified.Equal(r.value) {
		c.misses = 0
	}
	c.notified = r.value
	c.flags = r.flags
}

func (o *object) hasSameState(other *object) bool {
	sameState := o.health == other.health && o.problem() == other.problem()
	sameAccess := o.door == other.door && o.access == other.access
	return sameState && sameAccess && o.value.Equal(other.value)
}

// hidesFaultOf reports whether a notification would end a fault. A notification has no reliability
// property, and some devices send status flags that do not reflect the object's state.
func (o *object) hidesFaultOf(shown *object) bool {
	return shown.quality() != model.QualityGood && o.quality() != shown.quality()
}

// lacksFlags reports whether a notified value may be that of a broken sensor.
func (r *objectRead) lacksFlags() bool {
	return slices.Contains(r.object.desc.reads, wire.StatusFlags) && !slices.Contains(r.list, wire.StatusFlags)
}

// noteWithheld records the access event or door alarm in a notification that is not published. The
// event has happened, even if it is over. The caller holds mu.
func (d *device) noteWithheld(o, claimed *object) {
	if a := claimed.access; a.tag != 0 && a.known && claimed.valueProblem == (problem{}) {
		d.noteTransaction(o.id, claimed.value.Bits(), a.tag, a.credential)
	}

	const at = objectDoorAlarm - objectDoor
	was, alarm := o.door[at], claimed.door[at]
	if isAlarm := alarm != "" && alarm != "normal"; isAlarm && alarm != was {
		name := model.String(objectVariables[objectDoorAlarm].Name)
		d.queueEvent(o.id, &eventDoor, model.SeverityWarning, o.label+": "+alarm+", possibly reported late", name, model.String(was), model.String(alarm))
	}
}

// checkOvertaken repeats a read that disagrees with a notification which arrived while the read was
// in flight. Either may be the newer. The caller holds mu.
func (d *device) checkOvertaken(r objectRead) {
	o := r.object
	if r.results[0].Seq >= o.Seq || o.trust.repeated {
		o.trust.repeated = false
		return
	}

	read := *o
	read.Seq = 0
	read.update(r.list, r.results)
	if !read.hasSameState(o) {
		o.trust.repeated = true
		d.dispute(o)
	}
}

// dispute schedules an immediate read of an object. The caller holds mu.
func (d *device) dispute(o *object) {
	o.trust.disputed = true
	o.verified = time.Time{} // or by the next poll, if that fails
	d.wake(jobDisputes)
}

// settleDisputes reads the objects whose notifications are in doubt.
func (d *device) settleDisputes(ctx context.Context, out publisher) time.Duration {
	var s *session
	var reads []objectRead
	d.locked(func() {
		s = d.session
		for _, o := range d.order {
			if o.trust.disputed && o.isReadable() && !o.unresponsive {
				reads = append(reads, objectRead{object: o, list: o.desc.reads})
			}
			o.trust.disputed = false
		}
	})

	if s != nil && d.refresh(ctx, out, s, reads) != nil {
		devices.PollSoon(ctx)
	}
	return idle
}
