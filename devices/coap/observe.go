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
	handle      netclient.Observation // nil if the resource cannot be observed
	acks        *acks                 // of its connection
	since       time.Time
	accepted    atomic.Bool  // the device has confirmed it
	lastPayload atomic.Value // the last payload, as a string
}

// keepObserving registers for a resource if needed, and reports whether it is observed. If the polled
// payload differs from the last notification, the device has probably lost the registration.
func (d *device) keepObserving(ctx context.Context, resource string, polled []byte) bool {
	old := d.observations[resource]
	if old != nil && time.Since(old.since) < renewAfter {
		if old.handle == nil {
			return false
		}
		if !old.handle.Canceled() && old.lastPayload.Load() == string(polled) {
			return true
		}
	}
	return d.register(ctx, resource)
}

// register replaces the observation of a resource, and reports whether the device accepts it.
func (d *device) register(ctx context.Context, resource string) bool {
	path, query := splitResource(resource)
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
	o.lastPayload.Store(string(a.body))
	d.notifications.Add(1)

	switch {
	case a.isPartial() && continues:
		d.followUps.set(resource, &followUp{due: now, observation: o, first: &a})
	case a.isPartial():
		d.followUps.set(resource, &followUp{due: now, observation: o})
	case continues:
		d.followUps.set(resource, d.expiryOf(o, a))
	default: // the device has ended the observation (RFC 7641, 3.2)
		d.followUps.set(resource, &followUp{due: now.Add(a.maxAge + d.grace), observation: o})
	}

	if publish := d.stream.Load(); publish != nil && !a.isPartial() {
		d.storeNotification(*publish, resource, a, confirmable || o.acks.holds(resource))
		o.acks.release(resource, now)
	}
}

// storeNotification publishes a notification, and waits until a confirmable one is stored. The
// library then acknowledges it and offers no way to reject it, so a failure to store it is reported
// by the next poll.
func (d *device) storeNotification(publish devices.Publisher, resource string, a answer, confirmable bool) {
	var delivery *devices.Delivery
	if confirmable {
		delivery = &devices.Delivery{}
	}
	err := d.publishAnswer(publish, resource, a, time.Now(), delivery)
	if confirmable {
		err = cmp.Or(delivery.Wait(context.Background()), err) // history limits the wait
	}
	if a.problem == nil {
		d.report(resource, err)
	}
}
