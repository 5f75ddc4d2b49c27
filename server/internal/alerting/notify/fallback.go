package notify

import (
	"cmp"
	"maps"
	"slices"
	"time"
)

// fallBack gives the fallback channel a copy of a delivery, once. It also copies what the route has
// queued since about the same alerts. Otherwise, if the first channel delivered those in time, the
// fallback would never learn that an alert has ended.
func (q *queue) fallBack(l *lane, first *delivery, now time.Time) {
	fallback := first.Fallback
	if fallback == "" {
		return
	}

	chain := []*delivery{first}
	series := first.series()
	overtaken := map[string]bool{}
	for _, d := range l.after(first) {
		switch {
		case d.Route != first.Route || !d.about(series):
		case d.Fallback == fallback:
			chain = append(chain, d)
			maps.Copy(series, d.series())
		default: // the fallback has this newer one already
			for _, id := range d.AlertIDs {
				overtaken[id] = true
			}
		}
	}

	for _, d := range chain {
		news := d.narrowed(func(id string) bool { return !overtaken[id] })
		copied := delivery{Notification: news.Notification, Channel: fallback, Copy: true}
		if samePlace(d.Channel, fallback) {
			copied.Tenant = d.Tenant
		}
		q.clearFallback(l, d)
		q.sendCopy(copied, now)
	}
}

// after returns the deliveries that the lane's recipients get after d.
func (l *lane) after(d *delivery) []*delivery {
	at, _ := slices.BinarySearchFunc(l.waiting, d.key+"\x00", func(e *delivery, key string) int { return cmp.Compare(e.key, key) })
	if l.parent != nil && l.user == "" {
		return slices.Concat(l.waiting[at:], l.parent.waiting)
	}
	return l.waiting[at:]
}

// clearFallback records that a delivery has gone to its fallback, also in its copies for other
// recipients.
func (q *queue) clearFallback(l *lane, d *delivery) {
	all := []*delivery{d}
	for _, own := range cmp.Or(l.parent, l).deferred {
		if at := slices.IndexFunc(own.waiting, func(e *delivery) bool { return e.ID == d.ID }); at >= 0 {
			all = append(all, own.waiting[at])
		}
	}
	for _, e := range all {
		e.Fallback, e.FallbackAt = "", time.Time{}
		queued := slices.Contains(l.waiting, e) || l.parent != nil && slices.Contains(l.parent.waiting, e)
		if queued || e != d { // otherwise it is only a part of a stored delivery
			q.journal[e.key] = marshal(e)
		}
	}
}
