package paging

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// Grounds is a reason, with what it refers to.
type Grounds struct {
	Reason Reason
	Cause  string     // for ReasonRootCause and ReasonAwaitingInput: the ID of that alert, if it is known
	Window model.Path // for ReasonMaintenance: the window, or the root
}

// Grounds adds to a reason what it refers to.
func (e *Entry) Grounds(why Reason) Grounds {
	g := Grounds{Reason: why}
	if why == ReasonRootCause || why == ReasonAwaitingInput {
		g.Cause = e.hiddenBy
	}
	if why == ReasonMaintenance {
		g.Window = e.window
	}
	return g
}

// reportSkip calls Tracker.Unsent once for an entry that was skipped.
func (t *Tracker) reportSkip(e *Entry) {
	if e.unreported && e.Phase == PhaseSkipped && t.Unsent != nil {
		t.Unsent(e.Alert.ID, e.Grounds(e.Skipped))
	}
	e.unreported = false
}

// reportGathered calls Tracker.Unsent for an occurrence that was gathered, because a summary names
// only the latest occurrence of an alert.
func (t *Tracker) reportGathered(e *Entry) {
	if g, kept := t.Gathering(e.Alert.Series()); kept && t.Unsent != nil {
		t.Unsent(e.Alert.ID, Grounds{Reason: g.Reason})
	}
}

// GatheringOf is Gathering by the ID of an alert, which may have closed.
func (t *Tracker) GatheringOf(id string) (Gathering, bool) {
	if e := t.entries[id]; e != nil && e.Told() {
		return t.Gathering(e.Alert.Series())
	}
	for key, n := range t.notes {
		if n.Alert.ID == id {
			return t.Gathering(key)
		}
	}
	for key, f := range t.flaps {
		if f.Latest != nil && f.Latest.Alert.ID == id {
			return t.Gathering(key)
		}
	}
	return Gathering{}, false
}

// Upcoming is a message that will be sent unless the alert changes.
type Upcoming struct {
	Event    string
	Channels []string
	At       time.Time
}

// Outlook lists what the route will send next about an entry if the alert does not change.
func (t *Tracker) Outlook(e *Entry, now time.Time) (next []Upcoming) {
	add := func(event string, channels []string, due time.Time) {
		if at, ever := t.policy.onDutyFrom(due, now); ever {
			next = append(next, Upcoming{event, channels, at})
		}
	}

	p, why := t.policy, t.Decide(e, now).Reason
	switch {
	case e.Phase == PhaseUntold && (why == ReasonNew || why == ReasonOffDuty):
		add(message.EventRaised, p.Channels, t.groupDue(e))
		return next
	case e.Phase == PhaseMissed:
		add(message.EventDigest, p.Channels, now)
		return next
	case !e.Told(), !e.live(), e.acknowledged(), e.held(), why == ReasonGathered, why == ReasonStandby:
		return nil
	}

	for _, d := range e.Sent.Deferred {
		if d.Lead == "" && !e.isRestart() {
			add(message.EventRaised, []string{d.Channel}, t.deferredUntil(e, &d))
		}
	}
	if e.Sent.Steps < len(p.Steps) {
		step := p.Steps[e.Sent.Steps]
		add(message.EventEscalated, []string{step.Channel}, e.Sent.First.Add(step.After))
	}
	switch {
	case e.Hiding != Shown:
	case e.Sent.Outdated != "":
		add(message.EventReminder, p.reached(e.Sent.Steps), t.groupDue(e))
	case p.Repeat > 0:
		add(message.EventReminder, p.reached(e.Sent.Steps), e.Sent.Last.Add(p.Repeat))
	}
	return next
}

// groupDue is when the group is due in which an entry waits, or zero.
func (t *Tracker) groupDue(e *Entry) time.Time {
	if g := t.groups[t.groupOf(e)]; g != nil && g.waiting[e.Alert.ID] != nil {
		return g.due
	}
	return time.Time{}
}

// onDutyFrom returns the first time at or after both due and now at which the route is on duty.
func (p *Policy) onDutyFrom(due, now time.Time) (time.Time, bool) {
	if due.Before(now) {
		due = now
	}
	const scheduleRepeats = 8 * 24 * time.Hour // a week, and a change of daylight saving time
	for at := due; at.Sub(due) < scheduleRepeats; at = at.Truncate(time.Minute).Add(time.Minute) {
		if p.OnDuty(at) {
			return at, true
		}
	}
	return time.Time{}, false
}
