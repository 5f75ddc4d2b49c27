package notify

import (
	"cmp"
	"context"
	"slices"
	"time"
)

// silence is the state of a channel that has an urgent notification waiting, and whose receiver
// does not answer the leader.
type silence struct {
	delivered time.Time // when this leader last reached the receiver
	attempted time.Time // when its latest failed attempt began
	cutOff    bool      // it has lasted long enough to move the leadership
}

func (l *lane) noteReach(refused *failure, now time.Time) {
	if refused != nil && refused.Unreached {
		l.unreachedSince = cmp.Or(l.unreachedSince, now)
	} else {
		l.unreachedSince = time.Time{}
	}
}

// isSilentFor reports whether a page has waited so long for a receiver that gives no answer. A tenant's
// channel does not count, or a tenant could cause elections.
func (l *lane) isSilentFor(span time.Duration, now time.Time) bool {
	if l.tenant != "" || l.unreachedSince.IsZero() || now.Sub(l.unreachedSince) < span {
		return false
	}
	return slices.ContainsFunc(l.waiting, func(d *delivery) bool { return d.Urgent() && !d.Held && now.Sub(d.Time) >= span })
}

func (l *lane) isCutOff(now time.Time) bool { return l.isSilentFor(transferAfter, now) }

// silences returns the silent channels by their paths. The lanes of a channel's recipients count as one.
func (q *queue) silences(now time.Time) map[string]silence {
	all := map[string]silence{}
	for _, l := range q.lanes {
		if !l.isSilentFor(0, now) {
			continue
		}
		s := all[l.path]
		s.delivered = cmp.Or(l.parent, l).lastDelivered
		s.cutOff = s.cutOff || l.isCutOff(now)
		if l.attempted.After(s.attempted) {
			s.attempted = l.attempted
		}
		all[l.path] = s
	}
	return all
}

// retrySilent ends the backoff of a silent channel.
func (q *queue) retrySilent(path string) {
	for _, l := range q.lanes {
		if l.path == path && !l.unreachedSince.IsZero() {
			l.notBefore = time.Time{}
		}
	}
}

// forgetPauses removes the backoff from the stored deliveries, so that the next leader tries at once.
func (d *dispatcher) forgetPauses(ctx context.Context, now time.Time) {
	for _, l := range d.queue.lanes {
		for _, w := range l.waiting {
			if !l.unreachedSince.IsZero() && w.NotBefore.After(now) {
				w.NotBefore = time.Time{}
				d.queue.journal[w.key] = marshal(w)
			}
		}
	}
	d.save(ctx, now)
}
