package notify

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
	"banyan/server/internal/alerting/notify/transport"
)

// A message that says that its own channel cannot deliver is untrue once it arrives. So people get
// that alert as ended, and are not sent its end again.

func isChannelFailing(a *Alert) bool {
	return strings.HasSuffix(a.Definition, "/alerts/channel-failing")
}

// disproves reports whether a successful attempt would end an alert.
func (l *lane) disproves(a *Alert) bool {
	isOwn := a.Active && a.Path == l.path && isChannelFailing(a)
	reachesNobody := l.problem != "" && !strings.Contains(l.problem, transport.NotDeliveredTo)
	return isOwn && reachesNobody && l.channel.merges && !strings.Contains(a.Message, message.ReachesSome)
}

// hasOwnFailure reports whether a waiting delivery has an alert that its arrival would end.
func (l *lane) hasOwnFailure() bool {
	return l.problem != "" && slices.ContainsFunc(l.waiting, func(d *delivery) bool {
		return slices.ContainsFunc(d.Alerts, func(a Alert) bool { return l.disproves(&a) })
	})
}

// endOwnFailure adds its end to the thread of the channel's own failure, and returns that alert's ID or "".
func (l *lane) endOwnFailure(threads []thread, now time.Time) string {
	at := slices.IndexFunc(threads, func(t thread) bool { return !t.latest().isEnd() && l.disproves(t.latest().alert) })
	if at < 0 {
		return ""
	}

	last := threads[at].latest()
	ended := *last.alert
	ended.Event = eventResolved
	ended.Active = false
	ended.Ended = now.UTC()
	ended.Current = ""
	threads[at] = append(threads[at], mention{last.delivery, &ended})
	slices.SortFunc(threads, compareThreads)
	return ended.ID
}

// withoutRepeatedEnd returns the alerts of a new delivery, except for an end that a digest has anticipated.
func (l *lane) withoutRepeatedEnd(d *delivery) []Alert {
	at := slices.IndexFunc(d.Alerts, func(a Alert) bool { return a.ID == l.endedFailure })
	if l.endedFailure == "" || at < 0 {
		return d.Alerts
	}

	l.endedFailure = ""
	if cmp.Or(d.Alerts[at].Event, d.Event) != eventResolved { // it has outlasted the digest
		return d.Alerts
	}
	return slices.Delete(slices.Clone(d.Alerts), at, at+1)
}
