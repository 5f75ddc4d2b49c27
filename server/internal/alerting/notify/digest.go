package notify

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// backlogAge is how long a notification may wait for a slow channel before the backlog is merged.
const backlogAge = time.Minute

// needsDigest reports whether the lane's backlog should go out as a digest. A digest is rebuilt for
// each attempt and is not stored, so the deliveries in it keep their own expiry and fallback.
func (l *lane) needsDigest(now time.Time) bool {
	switch {
	case l.hasOwnFailure():
		return true
	case l.channel.stateful || len(l.waiting) < 2 && !l.hasUndeliveredDue(now):
		return false
	case len(l.waiting) > 0 && l.waiting[0].Time.Before(l.limitEnd(l.channel.limit.ordinary())):
		return true
	case !l.channel.merges:
		return false
	}
	return l.hasUndeliveredDue(now) || slices.ContainsFunc(l.waiting, func(d *delivery) bool { return d.Attempts > 0 || now.Sub(d.Time) >= backlogAge })
}

// single returns an ordinary notification of one of a delivery's alerts.
func (d *delivery) single(a Alert) Notification {
	n := d.Notification
	n.Event = cmp.Or(a.Event, n.Event)
	n.Severity = a.Severity
	n.Summary = nil
	a.Event = ""
	n.Alerts = []Alert{a}
	return n
}

// singles splits a digest into one delivery per alert, for a receiver that keeps incidents. It
// omits the alerts that the digest only mentions, since nothing would end their incidents.
func (d *delivery) singles() (all []*delivery) {
	for _, a := range d.Alerts {
		if !a.Missed && !a.Restart {
			part := *d
			part.Notification = d.single(a)
			part.ID = derivedID(d.ID, a.ID)
			all = append(all, &part)
		}
	}
	return all
}

// thread is everything that a lane has to send about one alert, over all its occurrences, oldest
// first.
type thread []mention

// mention is an alert in a delivery.
type mention struct {
	*delivery
	alert *Alert
}

func (t thread) latest() mention { return t[len(t)-1] }

// isFirstReport reports whether the receiver hears of the occurrence for the first time.
func (m mention) isFirstReport() bool {
	firstRaise := m.event() == eventRaised && m.alert.Was == ""
	return firstRaise || m.Untold || m.alert.Missed
}

// event returns the alert's own event if it is in a digest, and otherwise that of the delivery.
func (m mention) event() string { return cmp.Or(m.alert.Event, m.Event) }

func (m mention) isEnd() bool { return message.IsEnd(m.event()) }

// rank orders threads: active and unacknowledged, acknowledged, ended, and last those that began
// and ended unreported.
func (t thread) rank() int {
	switch last := t.latest(); {
	case !last.isEnd() && last.alert.AcknowledgedBy == "":
		return 0
	case !last.isEnd():
		return 1
	case !t[0].isFirstReport():
		return 2
	}
	return 3
}

// threadsOf groups deliveries by alert, the most urgent alert first.
func threadsOf(deliveries []*delivery) []thread {
	slices.SortFunc(deliveries, func(a, b *delivery) int { return strings.Compare(a.order(), b.order()) })
	bySeries := map[string]thread{}
	for _, d := range deliveries {
		for i := range d.Alerts {
			series := d.Alerts[i].Series()
			bySeries[series] = append(bySeries[series], mention{d, &d.Alerts[i]})
		}
	}
	return slices.SortedFunc(maps.Values(bySeries), compareThreads)
}

func compareThreads(a, b thread) int {
	return cmp.Or(cmp.Compare(a.rank(), b.rank()), compareAlerts(a.latest().alert, b.latest().alert))
}

// transitions lists every mention with its event.
func (t thread) transitions() []Alert {
	all := make([]Alert, len(t))
	for i, m := range t {
		all[i] = *m.alert
		all[i].Event = m.event()
	}
	return all
}

// latestStates lists the latest state of each occurrence. An active, unacknowledged one keeps the
// event "raised" if the receiver has not got that yet.
func (t thread) latestStates() []Alert {
	var all []Alert
	at, news := map[string]int{}, map[string]bool{}
	for _, m := range t {
		a := *m.alert
		i, seen := at[a.ID]
		if !seen {
			i = len(all)
			at[a.ID], news[a.ID] = i, m.isFirstReport()
			all = append(all, Alert{})
		}
		a.Event, a.Missed = m.event(), news[a.ID] && m.isEnd()
		needsAttention := !m.isEnd() && a.AcknowledgedBy == ""
		if needsAttention && (news[a.ID] || all[i].Event == eventRaised) {
			a.Event, a.Was = eventRaised, cmp.Or(all[i].Was, a.Was)
		}
		if news[a.ID] {
			a.Was = ""
		}
		all[i] = a
	}
	return all
}

// digest merges all that the lane has to send, or as much of it as one notification holds.
func (l *lane) digest(now time.Time) *delivery {
	all := slices.Clone(l.waiting)
	if len(l.undelivered) > 0 {
		waiting := l.waitingSeries()
		for _, d := range l.undelivered {
			if l.hasUndeliveredDue(now) || d.about(waiting) {
				all = append(all, d)
			}
		}
	}

	threads := threadsOf(all)
	own := l.endOwnFailure(threads, now)
	d := l.merge(threads, l.channel.merges)
	if slices.Contains(d.AlertIDs, own) {
		d.endsFailure = own
	}
	return d
}

// merge makes one notification of as many threads as fit. With latestOnly it has each alert's
// latest state instead of every transition. It is an ordinary notification if all have the same
// event. Its ID is derived from its content, so a repeat after a crash has the same ID.
func (l *lane) merge(threads []thread, latestOnly bool) *delivery {
	first := threads[0].latest()
	d := &delivery{Notification: first.Notification, Channel: first.Channel, Recipient: first.Recipient, Tenant: first.Tenant, covers: map[string]string{}}
	d.Rota = first.Rota
	d.Alerts = nil

	var parts []string
	for _, t := range threads {
		if len(d.Alerts) >= l.channel.batch || d.size >= maxNotificationBytes {
			break
		}
		entries := t.latestStates
		if !latestOnly {
			t = t[:min(len(t), l.channel.batch-len(d.Alerts))]
			entries = t.transitions
		}
		for _, a := range entries() {
			d.Alerts = append(d.Alerts, a)
			d.AlertIDs = append(d.AlertIDs, a.ID)
			d.size += len(marshal(&a))
		}
		for _, m := range t {
			d.covers[m.alert.ID] = m.order()
			parts = append(parts, m.alert.ID, m.ID)
			if m.Time.After(d.Time) {
				d.Time = m.Time
			}
			if m.Route != d.Route {
				d.Route = ""
			}
		}
	}

	d.ID = derivedID(parts...)
	d.Event = d.Alerts[0].Event
	d.Severity = first.alert.Severity
	if slices.ContainsFunc(d.Alerts, func(a Alert) bool { return a.Event != d.Event || a.Missed || a.Restart }) {
		d.Event = eventDigest
	}
	d.Summary = nil // what it reports as recovered may be down again
	return d
}
