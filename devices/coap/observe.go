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

// observation is the registration for one resource (RFC 7641).
type observation struct {
	handle   netclient.Observation // nil if the resource cannot be observed
	since    time.Time
	notified atomic.Value // the last payload, as a string
}

// Stream makes its publisher available to notifications until ctx ends. Poll registers the
// observations.
func (d *device) Stream(ctx context.Context, publish devices.Publisher) error {
	d.stream.Store(&publish)
	defer d.stream.Store(nil)
	<-ctx.Done()
	return nil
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
	path, query := split(resource)
	if old != nil && old.handle != nil {
		_ = old.handle.Cancel(ctx, query...) // the device may not know it any more
	}
	delete(d.observations, resource)
	o := &observation{since: time.Now()}
	handle, err := d.conn.Observe(ctx, path, func(m *pool.Message) {
		a := answerOf(m)
		if o.notified.Swap(string(a.body)) == nil && a.problem != nil {
			return // the registration was refused, which says nothing about the value
		}
		d.notifications.Add(1)
		if publish := d.stream.Load(); publish != nil {
			d.notified(*publish, resource, a, m.Type() == message.Confirmable)
		}
	}, query...)
	if err == nil && !handle.Canceled() {
		o.handle = handle
	}
	if ctx.Err() == nil {
		d.observations[resource] = o
	}
	return o.handle != nil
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
	if err != nil && a.problem == nil {
		d.unstored.Store(resource + ": " + err.Error())
	}
}
