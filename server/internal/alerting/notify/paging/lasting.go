package paging

import (
	"slices"
	"time"

	"banyan/internal/fault"
	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// lastsAfter is how long an occurrence of a critical alert can be held back as flapping.
const lastsAfter = 30 * time.Second

// isLasting reports whether people should be notified of an occurrence although its alert is
// flapping, because it is critical and has lasted. live may be nil.
func (t *Tracker) isLasting(f *flap, live *Entry, now time.Time) bool {
	switch {
	case live == nil, !f.flapping(), fault.Planted(fault.LastingAlarmCountsAsFlapping):
		return false
	case live.Phase != PhaseTold, live.acknowledged(), live.muted(t.situation(now)) != "":
		return false
	case t.severityOf(live) < model.SeverityCritical, len(f.Raises) == 0:
		return false
	}

	switch raised := f.Raises[len(f.Raises)-1]; {
	case now.Sub(raised).Abs() < lastsAfter:
		return false

	// People believe that somebody is handling it.
	case f.Acknowledged:
		return true

	// It is still escalating, and a poor link often stays down for a while.
	case live.isLinkCause():
		return false
	default:
		return f.Told.Before(raised) && now.Sub(f.Lasted).Abs() >= flapWindow
	}
}

// announceLasting sends a lasting occurrence to people as new. The alert still counts as flapping,
// so they are not sent each further change.
func (t *Tracker) announceLasting(f *flap, e *Entry, now time.Time) {
	renews := f.Acknowledged
	if renews {
		f.Renewed = now
	}
	f.Acknowledged = false
	f.Told, f.Lasted = now, now
	f.Steps = e.Sent.Steps
	t.markFlapDirty(f)

	people := slices.DeleteFunc(slices.Clone(e.Sent.Channels), func(channel string) bool { return !t.reachesPeople(channel) })
	if len(people) == 0 {
		return
	}
	o := t.pseudoOutage(settledID, now)

	n := &note{Outage: o.ID, Alert: e.Alert, Channels: oncePerUser(people), Withheld: renews, Chain: DeriveID(e.Sent.Chain, "lasting")}
	n.Alert.Event = message.EventRaised
	n.Alert.Severity = model.SeverityCritical.String()
	t.putNote(n)
}
