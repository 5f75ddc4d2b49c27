package peering

import (
	"context"
	"math"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/pki"
)

// tickTime is the minimum time between link checks. It counts towards the one second that outage
// detection may take beyond two heartbeat intervals.
const tickTime = 100 * time.Millisecond

// never is later than any real time.
const never = model.Time(math.MaxInt64)

// watch ticks each link when it is woken or a deadline is due, such as sending or missing a
// heartbeat. An idle link costs one comparison per pass, so a thousand of them are cheap.
func (h *Hub) watch(ctx context.Context) {
	var work sync.WaitGroup
	defer work.Wait()
	for ctx.Err() == nil {
		links, now := h.all(), h.now()
		for _, r := range links {
			r.link.startDue(ctx, now, &work)
		}
		backoff.Sleep(ctx, tickTime)

		next := now + model.Time(time.Hour)
		for _, r := range links {
			next = min(next, r.link.nextDue())
		}
		timer := time.NewTimer(time.Duration(next - h.now()))
		select {
		case <-ctx.Done():
		case <-timer.C:
		case <-h.wake:
		}
		timer.Stop()
	}
}

// startDue starts the link's tick and ping if they are due. It never waits: a tick can block behind
// a busy session, which must not delay the heartbeats of other links.
func (l *link) startDue(ctx context.Context, now model.Time, work *sync.WaitGroup) {
	if model.Time(l.due.Load()) <= now && !l.ticking.Swap(true) {
		l.due.Store(int64(never)) // reset first, so that a concurrent wake is not lost
		work.Go(func() {
			defer l.ticking.Store(false)
			l.dueAt(l.tick(l.hub.now()))
		})
	}

	if conn := l.pinged.Load(); conn != nil && conn.keepalive.pingAt() <= now {
		conn.keepalive.pinged = now
		work.Go(func() { conn.ping(ctx) })
	}
}

// nextDue returns when to call startDue again.
func (l *link) nextDue() model.Time {
	if l.ticking.Load() {
		return 0
	}

	next := model.Time(l.due.Load())
	if conn := l.pinged.Load(); conn != nil {
		next = min(next, conn.keepalive.pingAt())
	}
	return next
}

// dueAt schedules a tick no later than at.
func (l *link) dueAt(at model.Time) {
	for {
		before := l.due.Load()
		if before <= int64(at) || l.due.CompareAndSwap(before, int64(at)) {
			return
		}
	}
}

// wake schedules a tick soon, because the link's status or deadlines have changed.
func (l *link) wake() {
	if l.due.Load() != 0 && l.due.Swap(0) != 0 {
		signal(l.hub.wake)
	}
}

// tick sends heartbeats, and closes the sessions and connections on which they fail. It returns
// when to call it next if nothing else happens.
func (l *link) tick(now model.Time) (due model.Time) {
	if l.cfg.Role == pki.RoleConsumer {
		due = l.tickFeeds(now)
	} else {
		due = l.tickSessions(now)
	}
	l.updateStatus()
	return due
}
