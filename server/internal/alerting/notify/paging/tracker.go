package paging

import (
	"iter"
	"maps"
	"slices"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// ScanInterval is how often Scan is to be called: the resolution of reminders and escalation.
const ScanInterval = time.Second

// Tracker holds the entries of one route. It is for one goroutine.
type Tracker struct {
	// Ended fills in how an alert that is no longer open ended, and reports whether that is known.
	// It may be nil.
	Ended func(*message.Alert) bool
	// ReachesPeople reports whether a channel is mail or a chat, and not a program. It may be nil.
	ReachesPeople func(channel string) bool
	// IsPager reports whether a channel opens an incident for each alert. Only Policy.Combine needs it.
	IsPager func(channel string) bool
	// Unreached reports whether an alert that was sent to a recipient cannot get there now. It may be nil.
	Unreached func(to Recipient, alert string) bool
	// Escalated is called for the steps that an alert was sent to, but not before the first is due.
	// It may be nil.
	Escalated func(alert, target string)
	// Resolve may be nil if all targets are channels.
	Resolve Resolver
	// withdrawn means that the route has ended, so that nothing is held back any more.
	withdrawn bool
	// Restarting reports whether a planned restart explains that an input has been lost for so
	// long. It may be nil.
	Restarting func(a *message.Alert, lost time.Duration) bool
	// Unsent is called once for an alert that ends unsent, or whose raise is held back from people.
	// It may be nil.
	Unsent func(id string, why Grounds)

	policy  *Policy
	entries map[string]*Entry   // by the alert's ID
	byKey   map[string][]*Entry // the occurrences of one alert
	groups  map[string]*group
	dirty   map[string]bool // the IDs of records to store or delete
	causes
	mirrors
	gathered
}

// NewTracker makes a tracker that knows no alert.
func NewTracker(p *Policy) *Tracker {
	return &Tracker{
		policy: p, entries: map[string]*Entry{}, byKey: map[string][]*Entry{}, groups: map[string]*group{}, dirty: map[string]bool{},
		causes: newCauses(), mirrors: newMirrors(), gathered: newGathered(),
	}
}

// SetPolicy applies changed settings. The caller then offers the open alerts as adopted.
func (t *Tracker) SetPolicy(p *Policy) {
	t.policy = p
	clear(t.groups) // their keys and times follow from the old settings
}

// Entry returns the entry of an alert, or nil. The caller must not change it.
func (t *Tracker) Entry(id string) *Entry { return t.entries[id] }

// Entries lists all entries. The caller must not change them.
func (t *Tracker) Entries() iter.Seq[*Entry] { return maps.Values(t.entries) }

// Len is the number of entries.
func (t *Tracker) Len() int { return len(t.entries) }

// Decide returns what is next for an entry, and why. An event waits for its group to be due.
func (t *Tracker) Decide(e *Entry, now time.Time) Decision { return t.decide(e, t.situation(now)) }

func (t *Tracker) situation(now time.Time) Situation {
	return Situation{Policy: t.policy, Now: now, OnDuty: t.policy.OnDuty(now), Resolve: t.Resolve, Unreached: t.Unreached}
}

func (t *Tracker) decide(e *Entry, s Situation) Decision {
	e.followClock(s.Now)
	s.Severity = t.severityOf(e)
	s.Standby = s.StandsBy != nil && s.StandsBy(&e.Alert)
	s.OnDuty = s.OnDuty && !s.Standby
	if f := t.flaps[e.Alert.Series()]; f.flapping() {
		s.Flapping = !f.Acknowledged
		s.Withheld = f.Acknowledged && len(f.Channels) > 0 && !e.acknowledged()
	}
	if n := t.notes[e.Alert.Series()]; n != nil {
		s.Withheld = n.Withheld && n.Alert.ID == e.Alert.ID
	}
	return Decide(e, s)
}

func (t *Tracker) markDirty(e *Entry) { t.dirty[e.Alert.ID] = true }

// put indexes an entry that is new or has changed.
func (t *Tracker) put(e *Entry) {
	id, key := e.Alert.ID, e.Alert.Key
	t.entries[id] = e
	if key != "" && !slices.Contains(t.byKey[key], e) {
		t.byKey[key] = append(t.byKey[key], e)
	}

	if len(e.Sent.Deferred) > 0 {
		t.deferred[id] = e
	}

	delete(t.consequences, id)
	if e.Cause != "" {
		t.consequences[id] = e
	}
}

func (t *Tracker) drop(e *Entry) {
	delete(t.entries, e.Alert.ID)
	delete(t.consequences, e.Alert.ID)
	t.dropKey(e)
}

func (t *Tracker) dropKey(e *Entry) {
	key := e.Alert.Key
	t.byKey[key] = slices.DeleteFunc(t.byKey[key], func(other *Entry) bool { return other == e })
	if len(t.byKey[key]) == 0 {
		delete(t.byKey, key)
	}
}

// Scan finds what has become due with time: reminders, escalations and the start of the schedule.
func (t *Tracker) Scan(now time.Time) {
	s := t.situation(now)
	t.acceptRegressions(now)
	t.updateCauseSeverities()
	for _, e := range t.entries {
		t.noteLinkOutage(e, now)
		t.review(e, s)
	}
	t.forgetLinkOutages(now)
	t.settleFlaps(now)
}

// watchInput notes since when the input of an alert counts as unknown.
func (t *Tracker) watchInput(e *Entry, now time.Time) {
	switch {
	case !e.Alert.Unknown:
		e.unknownSince = time.Time{}
		e.inputSeen = true
	case e.unknownSince.IsZero():
		e.inputLost = now
		e.unknownSince = now
	case t.Restarting != nil && t.Restarting(&e.Alert, now.Sub(e.inputLost)):
		e.unknownSince = now
	}

	// An old alert that was unknown when the route took it may have been so for long.
	isDated := e.inputSeen || now.Sub(e.Alert.Since) < t.policy.UnknownAfter
	e.briefGap = isDated && !e.unconfirmed() && now.Sub(e.unknownSince).Abs() < t.policy.UnknownAfter
}

// review puts an entry into its group if it has something to report, and drops it once it is over.
func (t *Tracker) review(e *Entry, s Situation) {
	if !e.holdEnds.IsZero() && s.Now.After(e.holdEnds) {
		e.Hold = ""
		e.holdEnds = time.Time{}
		e.forceReminder(ReasonSuppressionEnded)
		t.markDirty(e)
	}
	t.updateHiding(e, s.Now)
	t.watchInput(e, s.Now)

	if e.Told() && !e.Finished() {
		t.noteRecovery(e, s.Now) // before its group is due, so that it gathers from now on
	}

	if e.live() {
		t.markEscalated(e, s)
	}

	if d := t.decide(e, s); d.Event == "" {
		t.settle(e, d.Reason, s.Now)
	} else {
		t.addToGroup(e, s.Now)
	}
}

// settle updates an entry that has nothing to report now, for the given reason.
func (t *Tracker) settle(e *Entry, why Reason, now time.Time) {
	defer t.reportSkip(e)

	acknowledgedAsSent := e.Told() && e.acknowledged()
	switch {
	case t.entries[e.Alert.ID] != e:
		return
	case e.Closed:
		t.finish(e, why)
		t.drop(e)
		t.noteClosed(e, now)
	case e.Finished():
		return
	case !e.Alert.Active:
		t.finish(e, why)
	case e.Phase == PhaseUntold && e.acknowledged():
		e.Phase = PhaseHandled
	case acknowledgedAsSent && (e.Sent.Outdated != "" || e.Worsened > e.Sent.Worsened):
		e.Sent.Outdated = ""
		e.Sent.Worsened = e.Worsened
		e.Sent.Severity = max(e.Sent.Severity, e.Alert.Level())
	default:
		return
	}
	t.markDirty(e)
}

// finish ends an entry without a message.
func (t *Tracker) finish(e *Entry, why Reason) {
	switch {
	case e.Finished():
	case e.Told():
		e.Phase = PhaseEnded
		t.noteUnsentEnd(e)
	default:
		e.Phase = PhaseSkipped
		e.Skipped = why
		e.unreported = true
	}
}

// Withdraw ends all that the route has sent, and returns the last messages at once.
func (t *Tracker) Withdraw(reason string, now time.Time) []Message {
	t.withdrawn = true
	for _, e := range t.entries {
		if !e.Closed {
			t.closeUnobserved(e, reason)
		}
	}
	t.Scan(now)

	for _, g := range t.groups {
		g.due = now
	}
	out, _ := t.Flush(now)
	return out
}

// Informed records that a fallback channel got these alerts, so that it is also sent their end.
func (t *Tracker) Informed(channel string, alerts []message.Alert) {
	for i := range alerts {
		if e := t.entries[alerts[i].ID]; e != nil {
			e.Sent.addRecipients(channel)
			t.markDirty(e)
		}
	}
}

// Firing lists the alerts that a channel knows as active.
func (t *Tracker) Firing(channel string) []message.Alert {
	var alerts []message.Alert
	for _, e := range t.entries {
		folded := e.Sent.Folded && t.reachesPeople(channel)
		if e.live() && !folded && slices.Contains(e.Sent.Channels, channel) {
			shown := e.Alert
			shown.Severity = t.severityOf(e).String()
			shown.Announced = e.Sent.Severities
			alerts = append(alerts, shown)
		}
	}
	return alerts
}
