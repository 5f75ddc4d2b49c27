package coap

import (
	"cmp"
	"context"
	"sync/atomic"
	"time"

	"banyan/devices"

	netclient "github.com/plgd-dev/go-coap/v3/net/client"

	"github.com/plgd-dev/go-coap/v3/message"
	"github.com/plgd-dev/go-coap/v3/message/pool"
)

// renewAfter is the age at which a registration is repeated although nothing seems wrong with it.
const renewAfter = 5 * time.Minute

// The range of the random wait before an observation is renewed between polls (RFC 7641, 3.3.1).
const (
	minGrace = 5 * time.Second
	maxGrace = 15 * time.Second
)

// observation is the registration for one resource (RFC 7641).
type observation struct {
	handle   netclient.Observation // nil if the resource cannot be observed
	acks     *acks                 // of its connection
	since    time.Time
	accepted atomic.Bool  // the device has confirmed it
	notified atomic.Value // the last payload, as a string
}

// keepObserving registers for a resource where that is due, and reports whether it is observed. A
// polled payload that no notification announced suggests that the device has lost the registration.
func (d *device) keepObserving(ctx context.Context, resource string, polled []byte) bool {
	old := d.observations[resource]
	if old != nil && time.Since(old.since) < renewAfter {
		if old.handle == nil {
			return false
		}
		if !old.handle.Canceled() && old.notified.Load() == string(polled) {
			return true
		}
	}
	return d.register(ctx, resource)
}

// register replaces the observation of a resource, and reports whether the device accepts it.
func (d *device) register(ctx context.Context, resource string) bool {
	path, query := split(resource)
	if old := d.observations[resource]; old != nil && old.handle != nil {
		_ = old.handle.Cancel(ctx, query...) // the device may not know it any more
	}
	delete(d.observations, resource)
	o := &observation{acks: d.acks, since: time.Now()}
	handle, err := d.conn.Observe(ctx, path, func(m *pool.Message) { d.receive(resource, o, m) }, query...)
	if err == nil && !handle.Canceled() {
		o.handle = handle
	}
	if ctx.Err() == nil {
		d.observations[resource] = o
	}
	return o.handle != nil
}

// receive handles the response to a registration, and the notifications after it.
func (d *device) receive(resource string, o *observation, m *pool.Message) {
	a := answerOf(m)
	now := time.Now()
	confirmable := m.Type() == message.Confirmable
	if confirmable && a.isPartial() && o.accepted.Load() {
		o.acks.hold(m.MessageID(), resource, now)
	}

	continues := a.succeeded() && m.HasOption(message.Observe)
	if continues {
		o.accepted.Store(true)
	}
	if !o.accepted.Load() {
		d.followUps.set(resource, nil)
		o.acks.release(resource, now)
		return // the registration was refused, and the resource has just been read
	}
	o.notified.Store(string(a.body))
	d.notifications.Add(1)

	switch {
	case a.isPartial() && continues:
		d.followUps.set(resource, &followUp{due: now, of: o, first: &a})
	case a.isPartial():
		d.followUps.set(resource, &followUp{due: now, of: o})
	case continues:
		d.followUps.set(resource, d.expiryOf(o, a))
	default: // the device has ended the observation (RFC 7641, 3.2)
		d.followUps.set(resource, &followUp{due: now.Add(a.maxAge + d.grace), of: o})
	}

	if publish := d.stream.Load(); publish != nil && !a.isPartial() {
		d.notified(*publish, resource, a, confirmable || o.acks.holds(resource))
		o.acks.release(resource, now)
	}
}

// notified takes a notification. The library acknowledges a confirmable one when this has returned,
// and has no way to refuse it, so the next poll reports one that was not stored.
func (d *device) notified(publish devices.Publisher, resource string, a answer, confirmable bool) {
	var delivery *devices.Delivery
	if confirmable {
		delivery = &devices.Delivery{}
	}
	err := d.take(publish, resource, a, time.Now(), delivery)
	if confirmable {
		err = cmp.Or(delivery.Wait(context.Background()), err) // history limits the wait
	}
	if a.problem == nil {
		d.report(resource, err)
	}
}
