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

// evidence says how far an object's notifications can be believed. It outlasts a subscription,
// since a repetition does too.
type evidence struct {
	newest    stamp
	readAhead bool // a read has shown a change that no notification has brought yet
	disputed  bool // a read is due, to settle what a notification has claimed
	repeated  bool // that read repeats one, and is the last: the value may never hold still
}

// takeCOV applies a notification.
func (d *device) takeCOV(out outlet, n *client.Notice) {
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
		d.pulse.restarted = ""
		d.noteRestart()
	case o == nil || !o.isReadable() || o.mute:
	case !d.useCOV || !slices.Contains(r.list, valueProperty(id.Type())):
		o.verified = time.Time{}
	default:
		d.weigh(out, s, r, n)
	}
}

// weigh shows a notification, unless it may be older or less informed than what is shown. Then a
// read decides. The caller holds mu.
func (d *device) weigh(out outlet, s *session, r objectRead, n *client.Notice) {
	o, claimed := r.object, *r.object
	claimed.take(r.list, r.results)

	repeated := n.Confirmed && s.cov.seen.repeats(fingerprint(n), repeatWithin)
	order := older
	if !repeated {
		s.cov.heard = n.Time
		o.cov.doubted = time.Time{}
		order = s.cov.order(o, stampOf(n))
	}
	if order != older || !o.cov.isLive() {
		o.cov.note(&claimed.reading)
	}

	mayBeOlder := order != newer || o.evidence.readAhead
	switch {
	case claimed.saysTheSameAs(o):
		o.evidence.readAhead = o.evidence.readAhead && order == older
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
	_ = d.show(out, o) // the next poll reports it
}

// order places a notification among those of its object.
func (c *covState) order(o *object, now stamp) sequence {
	last := o.evidence.newest
	order := now.after(last)
	if order == older {
		return older
	}

	o.evidence.newest = now
	c.countsDown = c.countsDown || now.countsDownFrom(last)
	if c.countsDown && o.cov.isLive() && now.isDelayed(o.cov.expires) {
		return unordered
	}
	return order
}

// note records what the device has notified, whether or not that is shown.
func (c *subscription) note(r *reading) {
	if !c.notified.IsNone() && !c.notified.Equal(r.value) {
		c.misses = 0
	}
	c.notified = r.value
	c.flags = r.flags
}

func (o *object) saysTheSameAs(other *object) bool {
	sameState := o.health == other.health && o.problem() == other.problem()
	sameAccess := o.door == other.door && o.access == other.access
	return sameState && sameAccess && o.value.Equal(other.value)
}

// hidesFaultOf reports whether a notification would end a fault. It has no reliability, and some
// devices fill in its flags without looking.
func (o *object) hidesFaultOf(shown *object) bool {
	return shown.quality() != model.QualityGood && o.quality() != shown.quality()
}

// lacksFlags reports whether a notified value may be that of a broken sensor.
func (r *objectRead) lacksFlags() bool {
	return slices.Contains(r.object.about.reads, wire.StatusFlags) && !slices.Contains(r.list, wire.StatusFlags)
}

// noteWithheld records the access event or door alarm in a notification that is not shown. It has
// happened, even if it is over. The caller holds mu.
func (d *device) noteWithheld(o, claimed *object) {
	if a := claimed.access; a.tag != 0 && a.known && claimed.valueProblem == (problem{}) {
		d.noteTransaction(o.id, claimed.value.Bits(), a.tag, a.credential)
	}

	const at = objectDoorAlarm - objectDoor
	was, alarm := o.door[at], claimed.door[at]
	if isAlarm := alarm != "" && alarm != "normal"; isAlarm && alarm != was {
		name := model.String(objectVariables[objectDoorAlarm].Name)
		d.note(o.id, &eventDoor, model.SeverityWarning, o.label+": "+alarm+", possibly reported late", name, model.String(was), model.String(alarm))
	}
}

// checkOvertaken has a read repeated that disagrees with a notification which came while it was
// under way. Either may be the newer. The caller holds mu.
func (d *device) checkOvertaken(r objectRead) {
	o := r.object
	if r.results[0].Seq >= o.Seq || o.evidence.repeated {
		o.evidence.repeated = false
		return
	}

	read := *o
	read.Seq = 0
	read.take(r.list, r.results)
	if !read.saysTheSameAs(o) {
		o.evidence.repeated = true
		d.dispute(o)
	}
}

// dispute has an object read at once. The caller holds mu.
func (d *device) dispute(o *object) {
	o.evidence.disputed = true
	o.verified = time.Time{} // or by the next poll, if that fails
	d.wake(jobDisputes)
}

// settleDisputes reads the objects whose notifications are in doubt.
func (d *device) settleDisputes(ctx context.Context, out outlet) time.Duration {
	var s *session
	var reads []objectRead
	d.locked(func() {
		s = d.session
		for _, o := range d.order {
			if o.evidence.disputed && o.isReadable() && !o.mute {
				reads = append(reads, objectRead{object: o, list: o.about.reads})
			}
			o.evidence.disputed = false
		}
	})

	if s != nil && d.refresh(ctx, out, s, reads) != nil {
		devices.PollSoon(ctx)
	}
	return idle
}
