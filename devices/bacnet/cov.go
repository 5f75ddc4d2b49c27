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
	renewEvery  = covLifetime / 2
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
	countsDown  bool      // its notifications tell the true time remaining
	full        time.Time // until when no further ones are tried
	heard       time.Time // the last notification
	suspected   time.Time // when all were last renewed because of a missed change
	losses      int
	seen        recent
}

// loseSubscriptions has all objects polled until they are subscribed again. The caller holds mu.
func (d *device) loseSubscriptions() {
	for _, o := range d.objects {
		d.endSubscription(o)
	}
	if s := d.session; s != nil {
		s.cov.full = time.Time{}
		s.cov.losses++
		s.cov.seen = recent{}
	}
	d.wake(jobSubscriptions)
}

// endSubscription returns an object to polling. The caller holds mu.
func (d *device) endSubscription(o *object) {
	if o.cov.isLive() && !o.stale {
		o.confirmed = d.heard // or it would be overdue before its first poll
	}
	if o.cov.misses <= maxMisses {
		o.cov = subscription{misses: o.cov.misses}
	}
}

// checkSubscription compares what was read with what was notified. The caller holds mu.
func (d *device) checkSubscription(o *object) {
	c := &o.cov
	changed := !o.value.Equal(c.notified)
	if o.about.increment > 0 && !c.notified.IsNone() {
		number := func(v model.Value) float64 { return v.Float64() + float64(v.Int64()) }
		changed = math.Abs(number(o.value)-number(c.notified)) > 1.01*o.about.increment // the device rounds differently
	}
	o.evidence.readAhead = changed || o.flags != c.flags

	trusted := c.isLive() && c.doubted.IsZero()
	if trusted && o.evidence.readAhead && o.problem() == (problem{}) {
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

func (d *device) subscribesIn(s *session) bool { return d.useCOV && s.offers(wire.SubscribeCOV) }

// maintainSubscriptions subscribes and renews what is due.
func (d *device) maintainSubscriptions(ctx context.Context, out outlet) time.Duration {
	s := d.current()
	if s == nil || !d.subscribesIn(s) {
		return idle
	}

	var allowed allowance
	d.locked(func() { allowed = d.allowance(s) })
	if allowed.savesRequests {
		ctx = client.As(ctx, client.Polling)
	}

	due, next := d.subscriptionsDue(s, allowed.subscriptions)
	for _, o := range due {
		if !d.subscribe(ctx, out, s, o) {
			return time.Second
		}
	}
	return time.Until(next)
}

// subscriptionsDue keeps to a limit of subscriptions, and also returns when to look again.
func (d *device) subscriptionsDue(s *session, limit int) (due []*object, next time.Time) {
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

	wanted := slices.DeleteFunc(slices.Clone(d.order), func(o *object) bool { return !o.isReadable() || o.mute || o.about.noCOV })
	slices.SortStableFunc(wanted, byNeed)
	for _, o := range wanted {
		held, isDue := now.Before(o.cov.expires), !now.Before(o.cov.due)
		switch {
		case !held && (!isDue || now.Before(s.cov.full)): // the device has refused it, or is full
		case limit > 0:
			limit--
			if isDue {
				due = append(due, o)
			}
		case held && isDue: // the budget has shrunk, so it is left to expire
			d.endSubscription(o)
		}
	}
	return due, next
}

// subscribe returns false if the others that are due should not follow at once.
func (d *device) subscribe(ctx context.Context, out outlet, s *session, o *object) bool {
	var before covState
	d.locked(func() { before = s.cov })

	d.driver.leases.add(d, s, o.id)
	unconfirmed := before.unconfirmed
	result := s.subscribe(ctx, o.id, !unconfirmed)
	if result.Err != nil && client.IsAnswer(result.Err) && !before.accepted {
		unconfirmed = true
		result = s.subscribe(ctx, o.id, false)
	}
	if !client.IsAnswer(result.Err) {
		devices.PollSoon(ctx) // with a long interval, nothing else would notice that the device is gone
	}

	d.mu.Lock()
	defer d.mu.Unlock()
	switch {
	case d.session != s || s.cov.losses != before.losses:
		return false
	case result.Err != nil:
		return s.refuse(o, result.Err)
	}

	s.cov.accepted, s.cov.unconfirmed = true, unconfirmed
	wasLive := o.cov.isLive()
	o.cov.due = result.Time.Add(renewEvery)
	o.cov.expires = result.Time.Add(covLifetime)
	if o.cov.isLive() && !wasLive { // the notification was handled before the answer
		_ = d.show(out, o) // the next poll reports it
	}
	return true
}

func (s *session) subscribe(ctx context.Context, id wire.Object, confirmed bool) client.Result {
	lifetime := wire.Unsigned(uint64(covLifetime / time.Second))
	return s.Request(ctx, wire.SubscribeCOV, wire.Unsigned(processID).In(0), wire.ID(id).In(1), wire.Bool(confirmed).In(2), lifetime.In(3))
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
