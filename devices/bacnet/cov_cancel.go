package bacnet

import (
	"context"
	"sync"
	"time"

	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
)

const (
	// cancelWait is how long a stopping device waits for its cancellations. They then continue in the
	// background.
	cancelWait = 250 * time.Millisecond
	// cancelTimeout limits each cancellation, so that a dead controller does not keep the socket open.
	cancelTimeout = 3 * time.Second
)

// lease records the subscriptions that a device may have in its controller, with their expiry times.
type lease struct {
	conn    client.Conn
	objects map[wire.Object]time.Time
}

// isAt reports whether the lease has the same socket and address as conn, so that the controller sees
// both as one subscriber.
func (l *lease) isAt(conn *client.Conn) bool {
	return l != nil && l.conn.Socket == conn.Socket && l.conn.Address == conn.Address
}

// leases tracks which devices need each subscription. Two devices of the node that are set up for one
// controller share their subscriptions, as do the old and the new instance of a reconfigured device.
// The zero value is ready.
type leases struct {
	mu       sync.Mutex
	byDevice map[*device]*lease
}

// add records a subscription. It is called before the request, whose answer may be lost.
func (l *leases) add(d *device, s *session, id wire.Object) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.byDevice == nil {
		l.byDevice = map[*device]*lease{}
	}
	if !l.byDevice[d].isAt(&s.Conn) {
		l.byDevice[d] = &lease{s.Conn, map[wire.Object]time.Time{}}
	}
	l.byDevice[d].objects[id] = time.Now().Add(covLifetime)
}

func (l *leases) remove(d *device) *lease {
	l.mu.Lock()
	defer l.mu.Unlock()
	own := l.byDevice[d]
	delete(l.byDevice, d)
	return own
}

func (l *leases) holders(conn *client.Conn, id wire.Object) (list []*device) {
	l.mu.Lock()
	defer l.mu.Unlock()
	for d, each := range l.byDevice {
		if each.isAt(conn) && time.Now().Before(each.objects[id]) {
			list = append(list, d)
		}
	}
	return list
}

// cancelSubscriptions stops the notifications that nobody would receive. On a busy network that takes
// longer than a device has to stop, so it continues in the background: until the controller stops
// answering, and no longer than the subscriptions would last.
func (d *device) cancelSubscriptions(ctx context.Context) {
	own := d.driver.leases.remove(d)
	if own == nil || d.currentSession() == nil || !own.conn.Socket.Retain() {
		return
	}
	timeout := min(d.requestTimeout(), cancelTimeout)
	own.conn.Timeout = func() time.Duration { return timeout }

	ctx, finished := context.WithTimeout(context.WithoutCancel(ctx), covLifetime)
	go func() {
		defer finished()
		defer own.conn.Socket.Release()
		d.driver.leases.cancel(client.As(ctx, client.Subscribing), own)
	}()

	select {
	case <-ctx.Done():
	case <-time.After(cancelWait):
	}
}

func (l *leases) cancel(ctx context.Context, ended *lease) {
	for id, expiry := range ended.objects {
		if time.Now().After(expiry) || len(l.holders(&ended.conn, id)) > 0 {
			continue
		}

		err := ended.conn.Request(ctx, wire.SubscribeCOV, wire.Unsigned(processID).In(0), wire.ID(id).In(1)).Err
		for _, d := range l.holders(&ended.conn, id) { // its subscription may have overtaken this request
			d.resubscribe(id)
		}
		if !client.IsAnswer(err) {
			return
		}
	}
}

func (d *device) resubscribe(id wire.Object) {
	d.mu.Lock()
	defer d.mu.Unlock()
	if o := d.objects[id]; o != nil && d.session != nil {
		d.endSubscription(o)
		d.session.cov.losses++ // an answer that is being handled no longer counts
		d.wake(jobSubscriptions)
	}
}
