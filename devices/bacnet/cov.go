package bacnet

import (
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/bacnet/internal/client"
	"banyan/internal/bacnet/wire"
	"banyan/model"
)

const (
	// processID is the same in all subscriptions, so that a new one replaces that of an earlier run.
	processID = 4711

	covLifetime = 5 * time.Minute
	// covRefused is how long an object is polled before it is offered a subscription again.
	covRefused = 10 * time.Minute
	// covGrace is how long a notification may take after a read has shown its change.
	covGrace = 3 * time.Second
	// maxMisses is how many changes in a row an object may fail to report.
	maxMisses = 2
)

// subscription is an object's COV subscription. The zero value is none, and due.
type subscription struct {
	due, expires time.Time
	notified     model.Value // the last value; some devices accept subscriptions and never send one
	flags        uint64
	doubted      time.Time // when a read showed a change that was not notified
	misses       int
}

func (c *subscription) isLive() bool { return !c.notified.IsNone() && time.Now().Before(c.expires) }

// covState is what holds for all subscriptions of a session.
type covState struct {
	accepted    bool      // the device has taken one
	unconfirmed bool      // it takes only those with unconfirmed notifications
	full        time.Time // until when no further ones are tried
	heard       time.Time // the last notification
	suspected   time.Time // when all were last renewed because of a missed change
	losses      int
	seen        recent
}

// loseSubscriptions has all objects polled until they are subscribed again. The caller holds mu.
func (d *device) loseSubscriptions() {
	for _, o := range d.objects {
		if o.cov.isLive() && !o.stale {
			o.confirmed = d.heard // or it would be overdue before its first poll
		}
		if o.cov.misses <= maxMisses {
			o.cov = subscription{misses: o.cov.misses}
		}
	}
	if s := d.session; s != nil {
		s.cov.full = time.Time{}
		s.cov.losses++
		s.cov.seen = recent{}
	}
	d.wake(jobSubscriptions)
}

// checkSubscription compares what was read with what was notified. The caller holds mu.
func (d *device) checkSubscription(o *object) {
	c := &o.cov
	if !c.isLive() || !c.doubted.IsZero() || o.problem() != (problem{}) {
		return
	}

	changed := !o.value.Equal(c.notified)
	if o.about.increment > 0 {
		number := func(v model.Value) float64 { return v.Float64() + float64(v.Int64()) }
		changed = math.Abs(number(o.value)-number(c.notified)) > 1.01*o.about.increment // the device rounds differently
	}
	if changed || o.flags != c.flags {
		c.doubted = time.Now()
		d.wake(jobSubscriptions)
	}
}

// missChange handles a doubt that no notification has resolved. The caller holds mu.
func (d *device) missChange(s *session, o *object) {
	deviceIsQuiet := !s.cov.heard.After(o.cov.doubted)
	o.cov = subscription{misses: o.cov.misses + 1}
	switch {
	case o.cov.misses > maxMisses:
		o.cov.due = time.Now().Add(describeEvery)
	case o.cov.misses == 1 && deviceIsQuiet && time.Since(s.cov.suspected) > verifyEvery: // it may have restarted
		s.cov.suspected = time.Now()
		d.loseSubscriptions()
	}
}

// maintainSubscriptions subscribes and renews what is due.
func (d *device) maintainSubscriptions(ctx context.Context, out outlet) time.Duration {
	s := d.current()
	if s == nil || !d.useCOV || !s.offers(wire.SubscribeCOV) {
		return idle
	}

	due, next := d.subscriptionsDue(s)
	for _, o := range due {
		if !d.subscribe(ctx, out, s, o) {
			return time.Second
		}
	}
	return time.Until(next)
}

// subscriptionsDue also returns when to look again.
func (d *device) subscriptionsDue(s *session) (due []*object, next time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	next = now.Add(covLifetime / 10)

	for _, o := range d.order {
		switch deadline := o.cov.doubted.Add(covGrace); {
		case o.cov.doubted.IsZero():
		case !now.Before(deadline):
			d.missChange(s, o)
		case deadline.Before(next):
			next = deadline
		}
	}

	for _, o := range d.order {
		wanted := o.isReadable() && !o.mute && !o.about.noCOV
		hasRoom := now.Before(o.cov.expires) || !now.Before(s.cov.full)
		if wanted && hasRoom && !now.Before(o.cov.due) {
			due = append(due, o)
		}
	}
	return due, next
}

// subscribe returns false if the others that are due should not follow at once.
func (d *device) subscribe(ctx context.Context, out outlet, s *session, o *object) bool {
	var before covState
	d.locked(func() { before = s.cov })

	sent, unconfirmed := time.Now(), before.unconfirmed
	err := s.subscribe(ctx, o.id, !unconfirmed)
	if err != nil && client.IsAnswer(err) && !before.accepted {
		unconfirmed = true
		err = s.subscribe(ctx, o.id, false)
	}
	if !client.IsAnswer(err) {
		devices.PollSoon(ctx) // with a long interval, nothing else would notice that the device is gone
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.session != s || s.cov.losses != before.losses:
		return false
	case err != nil:
		return s.refuse(o, err)
	}

	s.cov.accepted, s.cov.unconfirmed = true, unconfirmed
	wasLive := o.cov.isLive()
	o.cov.due = sent.Add(covLifetime / 2)
	o.cov.expires = sent.Add(covLifetime)
	if o.cov.isLive() && !wasLive { // the notification was handled before the answer
		_ = d.show(out, o) // the next poll reports it
	}
	return true
}

func (s *session) subscribe(ctx context.Context, id wire.Object, confirmed bool) error {
	lifetime := wire.Unsigned(uint64(covLifetime / time.Second))
	return s.Request(ctx, wire.SubscribeCOV, wire.Unsigned(processID).In(0), wire.ID(id).In(1), wire.Bool(confirmed).In(2), lifetime.In(3)).Err
}

// refuse returns an object to polling, and reports whether the failure concerns only that one.
func (s *session) refuse(o *object, err error) bool {
	pause := covRefused
	if s.cov.accepted && (client.IsBusy(err) || errors.Is(err, client.ErrSilent)) {
		pause = verifyEvery
	}
	o.cov = subscription{due: time.Now().Add(2 * pause), misses: o.cov.misses} // later than the others, which it must not block

	ofDevice := !client.IsAnswer(err) || client.IsBusy(err) || client.IsAny(err, wire.ErrUnknownService, wire.ErrNoSpace)
	if ofDevice {
		s.cov.full = time.Now().Add(pause)
	}
	return !ofDevice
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
	case n.Confirmed && s.cov.seen.repeats(fingerprint(n), repeatWithin) && o.cov.isLive():
		// A repetition may be older than what is shown. Renewing the subscription brings the present value.
		if since := time.Since(o.cov.expires.Add(-covLifetime)); since > covGrace {
			o.cov.due = time.Time{}
			d.wake(jobSubscriptions)
		}
		o.verified = time.Time{}
	default:
		s.cov.heard = n.Time
		d.applyCOV(r)
		_ = d.show(out, o) // the next poll reports it
	}
}

func (d *device) applyCOV(r objectRead) {
	o := r.object
	d.apply(r)
	if !o.cov.notified.IsNone() && !o.cov.notified.Equal(o.value) {
		o.cov.misses = 0
	}

	o.cov.doubted = time.Time{}
	o.cov.notified = o.value
	o.cov.flags = o.flags
	if slices.Contains(o.about.reads, wire.StatusFlags) && !slices.Contains(r.list, wire.StatusFlags) {
		o.verified = time.Time{} // the value may be that of a broken sensor
	}
}
