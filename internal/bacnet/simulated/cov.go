package simulated

import (
	"maps"
	"math"
	"net/netip"
	"time"

	"banyan/internal/bacnet/wire"
)

type subscriber struct {
	address netip.AddrPort
	process uint64
}

type subscription struct {
	confirmed bool
	expires   time.Time  // zero for never
	sent      Properties // in the last notification
}

// Subscriptions returns the number of subscriptions that have not expired.
func (d *Device) Subscriptions() (n int) {
	d.locked(func() { n = d.countSubscriptions() })
	return n
}

// ForgetSubscriptions drops all subscriptions without any sign of it.
func (d *Device) ForgetSubscriptions() {
	d.locked(func() {
		for _, o := range d.order {
			clear(o.subscriptions)
		}
	})
}

func (d *Device) countSubscriptions() (n int) {
	for _, o := range d.order {
		o.expireSubscriptions()
		n += len(o.subscriptions)
	}
	return n
}

func (o *object) expireSubscriptions() {
	maps.DeleteFunc(o.subscriptions, func(_ subscriber, s *subscription) bool {
		return !s.expires.IsZero() && !time.Now().Before(s.expires)
	})
}

// covProperties returns the properties in a notification (table 13-1), or nil if the object has no COV.
func (o *object) covProperties() []wire.Property {
	switch o.id.Type() {
	case wire.AccessDoor:
		return []wire.Property{wire.PresentValue, wire.StatusFlags, wire.DoorAlarmState}
	case wire.AccessPoint:
		return []wire.Property{wire.AccessEvent, wire.StatusFlags, wire.AccessEventTag, accessEventTime, wire.AccessEventCredential}
	case wire.Accumulator, wire.Calendar, wire.Schedule:
		return nil
	}

	if !o.has(wire.PresentValue) {
		return nil
	}
	return []wire.Property{wire.PresentValue, wire.StatusFlags}
}

// serveSubscribe is SubscribeCOV (clause 13.14).
func (d *Device) serveSubscribe(r Request) *wire.APDU {
	o := d.objectAt(r.Args.Field(1))
	sub := subscriber{r.From, number(r.Args.Field(0))}
	confirmed, subscribes := r.Args.Field(2).Bool()
	full := d.options.MaxSubscriptions > 0 && d.countSubscriptions() >= d.options.MaxSubscriptions

	switch {
	case o == nil:
		return r.Refuse(wire.ErrUnknownObject)
	case !subscribes:
		delete(o.subscriptions, sub)
		return r.Ack()
	case o.covProperties() == nil:
		return r.Refuse(wire.ErrOptional)
	case full && o.subscriptions[sub] == nil:
		return r.Refuse(wire.ErrNoSpace)
	}

	s := &subscription{confirmed: confirmed, sent: Properties{}}
	if lifetime := number(r.Args.Field(3)); lifetime > 0 {
		s.expires = time.Now().Add(time.Duration(lifetime) * time.Second)
	}
	o.subscriptions[sub] = s
	return r.Ack()
}

// notifySubscribers notifies each subscriber for which the object has changed (clause 13.6). The
// object may be nil.
func (d *Device) notifySubscribers(o *object) {
	if o == nil {
		return
	}

	o.expireSubscriptions()
	for sub, s := range o.subscriptions {
		if !o.differsFrom(s.sent) {
			continue
		}

		var values wire.List
		for _, p := range o.covProperties() {
			s.sent[p] = o.properties[p]
			if o.has(p) {
				values = append(values, wire.Enum(uint64(p)).In(0), wire.Group(2, s.sent[p]...))
			}
		}

		apdu := wire.APDU{Type: wire.UnconfirmedRequest, Service: wire.UnconfirmedCOV}
		if s.confirmed {
			apdu = wire.APDU{Type: wire.ConfirmedRequest, Service: wire.ConfirmedCOV}
		}
		remaining := uint64(max(0, math.Ceil(time.Until(s.expires).Seconds())))
		d.notify(sub.address, apdu, wire.List{
			wire.Unsigned(sub.process).In(0), wire.ID(d.id).In(1), wire.ID(o.id).In(2),
			wire.Unsigned(remaining).In(3), wire.Group(4, values...),
		})
	}
}

func (o *object) differsFrom(sent Properties) bool {
	increment, _ := o.first(wire.COVIncrement).Float()
	for _, p := range o.covProperties() {
		before, wasFloat := sent[p].At(0).Float()
		now, isFloat := o.first(p).Float()
		slight := wasFloat && isFloat && math.Abs(now-before) < increment
		if !slight && !equal(sent[p], o.properties[p]) {
			return true
		}
	}
	return false
}
