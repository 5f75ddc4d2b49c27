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
	// covRefused is how long an object that has refused a subscription is polled before the next attempt.
	covRefused = 10 * time.Minute
	// covGrace is how long a notification may take after a read has shown its change.
	covGrace = 3 * time.Second
	// maxMisses is how many changes in a row an object may fail to report.
	maxMisses = 2
)

// subscription is an object's change-of-value (COV) subscription. The zero value means that there is
// none, and that one is due.
type subscription struct {
	due, expires time.Time
	notified     model.Value // the last value; some devices accept subscriptions and never send one
	flags        uint64
	missedAt     time.Time // when a read showed a change that was not notified
	misses       int
}

func (c *subscription) isLive() bool { return !c.notified.IsNone() && time.Now().Before(c.expires) }

// covState is the state that all subscriptions of a session share.
type covState struct {
	accepted     bool      // the device has accepted a subscription
	unconfirmed  bool      // it accepts only subscriptions with unconfirmed notifications
	countsDown   bool      // its notifications tell the true time remaining
	fullUntil    time.Time // no new subscriptions are tried before this time
	lastNotified time.Time // when the last notification arrived
	lastReset    time.Time // when all were last renewed because of a missed change
	losses       int       // counts the times that subscriptions were dropped; replies from before are ignored
	seen         recentHashes
}

// dropSubscriptions returns all objects to polling until they are subscribed again. The caller holds mu.
func (d *device) dropSubscriptions() {
	for _, o := range d.objects {
		d.endSubscription(o)
	}
	if s := d.session; s != nil {
		s.cov.fullUntil = time.Time{}
		s.cov.losses++
		s.cov.seen = recentHashes{}
	}
	d.wake(jobSubscriptions)
}

// endSubscription returns an object to polling. The caller holds mu.
func (d *device) endSubscription(o *object) {
	if o.cov.isLive() && !o.stale {
		o.confirmed = d.lastHeard // or it would be overdue before its first poll
	}
	if o.cov.misses <= maxMisses {
		o.cov = subscription{misses: o.cov.misses}
	}
}

// checkSubscription compares what was read with what was notified. The caller holds mu.
func (d *device) checkSubscription(o *object) {
	c := &o.cov
	changed := !o.value.Equal(c.notified)
	if o.desc.increment > 0 && !c.notified.IsNone() {
		number := func(v model.Value) float64 { return v.Float64() + float64(v.Int64()) }
		changed = math.Abs(number(o.value)-number(c.notified)) > 1.01*o.desc.increment // the device rounds differently
	}
	o.trust.readAhead = changed || o.flags != c.flags

	trusted := c.isLive() && c.missedAt.IsZero()
	if trusted && o.trust.readAhead && o.problem() == (problem{}) {
		c.missedAt = time.Now()
		d.wake(jobSubscriptions)
	}
}

// handleMissedChange is called when a read has shown a change and no notification has followed within
// covGrace. The caller holds mu.
func (d *device) handleMissedChange(s *session, o *object) {
	deviceIsQuiet := !s.cov.lastNotified.After(o.cov.missedAt)
	o.cov = subscription{misses: o.cov.misses + 1}
	switch {
	case o.cov.misses > maxMisses:
		o.cov.due = time.Now().Add(describeEvery)
	case o.cov.misses == 1 && deviceIsQuiet && time.Since(s.cov.lastReset) > verifyEvery: // it may have restarted
		s.cov.lastReset = time.Now()
		d.dropSubscriptions()
	}
}

func (d *device) subscribesIn(s *session) bool { return d.useCOV && s.offers(wire.SubscribeCOV) }

// maintainSubscriptions subscribes and renews what is due.
func (d *device) maintainSubscriptions(ctx context.Context, out publisher) time.Duration {
	s := d.currentSession()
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

// subscriptionsDue returns the objects to subscribe or renew now, within a limit on the number of
// subscriptions, and when to check again.
func (d *device) subscriptionsDue(s *session, limit int) (due []*object, next time.Time) {
	d.mu.Lock()
	defer d.mu.Unlock()
	now := time.Now()
	next = now.Add(covLifetime / 10)

	for _, o := range d.order {
		switch deadline := o.cov.missedAt.Add(covGrace); {
		case o.cov.missedAt.IsZero():
		case !now.Before(deadline):
			d.handleMissedChange(s, o)
		case deadline.Before(next):
			next = deadline
		}
	}

	wanted := slices.DeleteFunc(slices.Clone(d.order), func(o *object) bool { return !o.isReadable() || o.unresponsive || o.desc.noCOV })
	slices.SortStableFunc(wanted, byNeed)
	for _, o := range wanted {
		held := now.Before(o.cov.expires)
		isDue := !now.Before(o.cov.due)
		switch {
		case !held && (!isDue || now.Before(s.cov.fullUntil)): // the device has refused it, or is full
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

// subscribe subscribes to one object. It returns false if the other objects that are due should wait.
func (d *device) subscribe(ctx context.Context, out publisher, s *session, o *object) bool {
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
		return s.handleRefusal(o, result.Err)
	}

	s.cov.accepted, s.cov.unconfirmed = true, unconfirmed
	wasLive := o.cov.isLive()
	o.cov.due = result.Time.Add(renewEvery)
	o.cov.expires = result.Time.Add(covLifetime)
	if o.cov.isLive() && !wasLive { // the notification was handled before the answer
		_ = d.publishObject(out, o) // the next poll reports it
	}
	return true
}

func (s *session) subscribe(ctx context.Context, id wire.Object, confirmed bool) client.Result {
	lifetime := wire.Unsigned(uint64(covLifetime / time.Second))
	return s.Request(ctx, wire.SubscribeCOV, wire.Unsigned(processID).In(0), wire.ID(id).In(1), wire.Bool(confirmed).In(2), lifetime.In(3))
}

// handleRefusal returns an object to polling, and reports whether the failure concerns only that object.
func (s *session) handleRefusal(o *object, err error) bool {
	pause := covRefused
	if s.cov.accepted && (client.IsBusy(err) || errors.Is(err, client.ErrSilent)) {
		pause = verifyEvery
	}
	o.cov = subscription{due: time.Now().Add(2 * pause), misses: o.cov.misses} // later than the others, which it must not block

	ofDevice := !client.IsAnswer(err) || client.IsBusy(err) || client.IsAny(err, wire.ErrUnknownService, wire.ErrNoSpace)
	if ofDevice {
		s.cov.fullUntil = time.Now().Add(pause)
	}
	return !ofDevice
}
