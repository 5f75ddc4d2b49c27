package bacnet

import (
	"context"
	"fmt"
	"math"
	"time"

	"banyan/devices"
)

// A value is overdue after overdueIntervals poll intervals, but never before minAge.
const (
	overdueIntervals = 3
	minAge           = 30 * time.Second
)

// markOverdue marks the values as stale that have not been confirmed in time. A poll cannot do that
// itself: it has no time limit, since it may wait for a busy network or a silent object.
func (d *device) markOverdue(ctx context.Context, out publisher) time.Duration {
	overdue, next := 0, time.Now().Add(minAge)
	d.locked(func() {
		defer func() { d.nextAgeCheck = next }()
		if d.session == nil {
			return // all are bad
		}

		for _, o := range d.order {
			switch expiry := d.expiry(o); {
			case expiry.IsZero():
			case o.stale:
				overdue++
			case !time.Now().Before(expiry):
				o.stale = true
				overdue++
				_ = d.publishObject(out, o) // the next poll reports it
				devices.PollSoon(ctx)       // the interval may have been raised
			case expiry.Before(next):
				next = expiry
			}
		}
	})

	if overdue > 0 {
		d.lastOverdue = time.Now()
	}
	var err error
	if time.Since(d.lastOverdue) < 2*verifyEvery { // or each poll would end the warning
		err = fmt.Errorf("the device or its network is too slow: raise %s or network_rate, or choose fewer objects", devices.SettingPollInterval)
	}
	d.warn("values become stale", err)
	return max(time.Until(next), time.Second)
}

// noteFresh is called after a read or a notification. The value may be stale already, if it has
// waited long for the rest of its batch. The caller holds mu.
func (d *device) noteFresh(o *object) {
	d.lastHeard = time.Now()
	if expiry := d.expiry(o); !expiry.IsZero() && expiry.Before(d.nextAgeCheck) {
		o.stale = d.lastHeard.After(expiry)
		d.wake(jobAges)
	}
}

// announceExpiry tells a routed network's queue when the next value becomes stale. The caller holds mu.
func (d *device) announceExpiry() {
	s := d.session
	if s == nil || s.Network == 0 {
		return
	}

	next := int64(math.MaxInt64)
	for _, o := range d.order {
		if expiry := d.expiry(o); !expiry.IsZero() {
			next = min(next, expiry.UnixMilli())
		}
	}
	s.Expiry.Store(next)
}

// expiry returns when an object's value becomes stale, or zero if it shows none. The caller holds mu.
func (d *device) expiry(o *object) time.Time {
	if !o.isReadable() || o.unresponsive || o.firstRead.IsZero() {
		return time.Time{}
	}

	limit := max(overdueIntervals*d.interval, minAge)
	if !o.cov.isLive() || len(o.desc.extra) > 0 {
		return o.confirmed.Add(limit)
	}

	// With a subscription, the value stays fresh while the node hears from the device, unless the read
	// that verifies it is long overdue.
	unheard := d.lastHeard.Add(limit)
	unverified := o.confirmed.Add(limit + 2*verifyEvery)
	if unheard.Before(unverified) {
		return unheard
	}
	return unverified
}
