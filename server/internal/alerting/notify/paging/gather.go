package paging

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// reasonRestarted explains the end of a device's outage.
const reasonRestarted = "it has restarted"

// gathered is what a tracker holds back from people for a while, so that an outage results in one
// message. Programs are sent every transition.
type gathered struct {
	outages  map[string]*outage          // by ID
	notes    map[string]*note            // by the alert's key
	flaps    map[string]*flap            // by the alert's key
	failures map[model.Path][]occurrence // the devices that have failed lately, by site; not stored
	returned map[string]occurrence       // the devices that have come back lately, by path; not stored
	deferred map[string]*Entry           // those that have a Deferral, by the alert's ID
	changed  map[string]bool             // the names of records to store or delete
}

func newGathered() gathered {
	return gathered{
		outages: map[string]*outage{}, notes: map[string]*note{}, flaps: map[string]*flap{},
		failures: map[model.Path][]occurrence{}, returned: map[string]occurrence{},
		deferred: map[string]*Entry{}, changed: map[string]bool{},
	}
}

// note is the unsent news for people about one alert, over all its occurrences.
type note struct {
	Outage   string         `json:"outage"`
	Alert    message.Alert  `json:"alert"` // its latest state, with its event
	Chain    string         `json:"chain"`
	Channels []string       `json:"channels"`
	Heard    model.Severity `json:"heard,omitempty"` // the severity at which they believe it to be active, or 0
	// First is when the escalation of its latest occurrence began.
	First time.Time `json:"first,omitzero"`
	// Withheld is set if no channel at all was sent its latest occurrence.
	Withheld bool `json:"withheld,omitempty"`
}

// stillDown reports whether e is a new occurrence of an unacknowledged root cause whose end people
// were not yet sent. What they believe is then correct again, and its escalation continues.
func (n *note) stillDown(e *Entry) bool {
	if n == nil || len(e.Covers) == 0 {
		return false
	}
	return n.Heard >= e.Alert.Level() && n.Alert.ID != e.Alert.ID && n.Alert.AcknowledgedBy == ""
}

// heardAt reports whether people believe a root cause to be still down, at this severity or worse.
func (n *note) heardAt(severity model.Severity, e *Entry) bool {
	return n.stillDown(e) && n.Heard >= severity
}

// gathers reports whether the route holds messages back for summaries.
func (t *Tracker) gathers() bool {
	return t.policy.Gather > 0 && !t.withdrawn
}

// gather takes an event that was just recorded, and returns the channels to send it to now. The
// other channels get it later, in a summary.
func (t *Tracker) gather(e *Entry, event string, shown *message.Alert, to []string, s Situation) []string {
	if e.Alert.Drill() { // it must neither prolong an outage nor count in its summary
		return to
	}

	fresh := event == message.EventRaised && shown.Was == ""
	if t.gathers() && fresh {
		t.noteRaise(e, s)
		to = include(to, e.Sent.Channels...)
	}
	if event == message.EventResolved || event == message.EventDigest && len(e.Covers) == 0 {
		t.noteRecovery(e, s.Now)
	}
	if event == message.EventResolved && e.isDeviceCause() && t.hasRestarted(e) {
		shown.Reason = reasonRestarted
	}
	t.noteFlapping(e)
	to = include(to, t.noteEnd(e, event)...)

	programs := slices.DeleteFunc(slices.Clone(to), t.reachesPeople)
	people := slices.DeleteFunc(slices.Clone(to), func(channel string) bool { return !t.reachesPeople(channel) })
	f := t.flaps[e.Alert.Series()]
	var newcomers []string // have come on call since it was reported as flapping
	f.mark(shown)
	if fresh && len(people) > 0 {
		t.markSecond(e, shown, s.Now)
	}
	if f.flapping() {
		newcomers = slices.DeleteFunc(slices.Clone(people), func(channel string) bool { return !isNewUser(channel, f.Channels) })
		f.Channels = include(f.Channels, people...)
	}

	switch {
	case len(people) == 0:
		return to

	// A summary has said that the device restarted, and there is no more to say. Nor does a restart end.
	case e.Sent.Folded && event != message.EventRaised, e.isRestart() && message.IsEnd(event):
		return programs

	case f.flapping():
		worseAtSameSeverity := shown.Was != "" && shown.Was == shown.Severity
		if f.passes(event, worseAtSameSeverity, s) {
			return to
		}
		return append(programs, newcomers...)
	}

	o := t.gatheringFor(e, event, fresh, s)
	if o == nil && fresh && t.explainsRecovery(e, people) {
		e.Sent.Folded = true
		if n := t.notes[t.returned[e.Alert.Path].Alert.Series()]; n != nil && !n.Alert.Active {
			n.Alert.Reason = reasonRestarted
			t.putNote(n)
		}
		return programs
	}
	if o == nil {
		t.dropSuperseded(e, event, people)
		return to
	}
	known := t.notes[e.Alert.Series()].stillDown(e)
	n := t.gatherEvent(o, e, event, *shown, people, s.Now)
	if fresh {
		n.Withheld = len(programs) == 0 && !known
	}
	return programs
}

// explainsRecovery reports whether an alert is the restart of a device whose outage and recovery some
// channels are sent anyway.
func (t *Tracker) explainsRecovery(e *Entry, channels []string) bool {
	back, wasDown := t.returned[e.Alert.Path]
	if !wasDown || !e.isRestart() || !t.policy.SendResolved {
		return false
	}
	return !slices.ContainsFunc(channels, func(channel string) bool { return !slices.Contains(back.Sent.Channels, channel) })
}

// hasRestarted reports whether the device of a root cause has reported a restart.
func (t *Tracker) hasRestarted(cause *Entry) bool {
	for _, e := range t.entries {
		isItsRestart := e.Alert.Path == cause.Alert.Path && e.isRestart()
		if isItsRestart && e.live() && e.Alert.Since.After(cause.Alert.Since) {
			return true
		}
	}
	return false
}

func (t *Tracker) reachesPeople(channel string) bool {
	return t.ReachesPeople != nil && t.ReachesPeople(channel)
}

// gatheringFor returns the outage that holds an event back for its summary, or nil to send it now.
func (t *Tracker) gatheringFor(e *Entry, event string, fresh bool, s Situation) *outage {
	n := t.notes[e.Alert.Series()]
	switch {
	// A new critical fault does not wait, and neither does an escalation.
	case event == message.EventRaised && t.isCriticalNews(e) && !n.heardAt(s.Severity, e):
		return nil
	case event == message.EventEscalated:
		return nil

	// It must not overtake what was gathered about the same alert.
	case n != nil:
		o := t.outages[n.Outage]
		if len(o.Covers) > 0 && (isRecovery(e, event) || len(e.Covers) > 0) {
			t.prolong(o, s.Now)
		}
		return o

	case !t.gathers(), event == message.EventAcknowledged:
		return nil

	case event == message.EventResolved && t.holdsEnd(e, s.Now):
		return t.holdEnd(e, s.Now)
	}

	o := t.outageOf(e)
	isExpected := o != nil && o.gathering() && o.explains(e)
	isNewFailure := fresh && e.isDeviceCause() && e.window.IsRoot()
	if isNewFailure && !isExpected {
		if joined := t.noteFailure(e, s.Now); joined != nil {
			return joined
		}
	}
	if cause := t.linkOutageOf(e.Alert.Definition).cause; o == nil && cause != nil && isRecovery(e, event) {
		o = t.outageFor(cause, s.Now) // a site's alerts can arrive before its link counts as up
	}

	switch {
	case o == nil, !isRecovery(e, event) && !o.explains(e):
		return nil

	// The end of maintenance is announced at once.
	case fresh && !e.window.IsRoot() && !e.isRestart():
		return nil

	// A link that was down only for a moment explains no fault. It counts as an outage only if more
	// faults follow.
	case fresh && t.passesBriefOutage(o, e):
		return nil

	// Devices are still returning or failing, so more is to come.
	case isRecovery(e, event), o.gathering() && e.isDeviceCause():
		t.prolong(o, s.Now)

	// A device that has restarted raises alerts while it starts up.
	case fresh && s.Now.Before(o.Starting):
		t.gatherUntil(o, s.Now.Add(t.policy.Gather))

	// Nothing else waits once the summary has gone out.
	case !o.gathering():
		return nil
	}
	return o
}

// passesBriefOutage reports whether a new alert is among the first few errors after a brief outage.
func (t *Tracker) passesBriefOutage(o *outage, e *Entry) bool {
	isFault := e.live() && e.Alert.Level() >= model.SeverityError
	if !isFault || !o.brief(t.policy.Gather) || o.Passed >= massOutage {
		return false
	}
	o.Passed++
	t.markOutageDirty(o)
	return true
}

// isCriticalNews reports whether an alert is critical, or hides a critical one that was not sent.
func (t *Tracker) isCriticalNews(e *Entry) bool {
	if t.severityOf(e) < model.SeverityCritical {
		return false
	}
	for _, hidden := range t.consequences {
		untold := hidden.Alert.Level() == model.SeverityCritical && hidden.Sent.Severity < model.SeverityCritical
		if untold && hidden.live() && t.rootCauseOf(hidden) == e {
			return true
		}
	}
	return e.Alert.Level() == model.SeverityCritical
}

// isRecovery reports whether an event is of the kind that follows the end of an outage.
func isRecovery(e *Entry, event string) bool {
	switch event {
	case message.EventResolved, message.EventDigest:
		return true
	case message.EventRaised:
		return e.isRestart()
	}
	return false
}

// heardBefore returns the severity at which people knew of an alert before an event, or 0.
func heardBefore(e *Entry, event string, shown *message.Alert) model.Severity {
	switch {
	// It got worse.
	case shown.Was != "":
		was, _ := model.ParseSeverity(shown.Was)
		return was

	// This is the first that they would hear of it.
	case event == message.EventRaised, event == message.EventDigest:
		return 0
	}
	return e.Sent.Severity
}

// gatherEvent merges an event into the note about its alert.
func (t *Tracker) gatherEvent(o *outage, e *Entry, event string, shown message.Alert, people []string, now time.Time) *note {
	n := t.notes[e.Alert.Series()]
	if n == nil {
		n = &note{Outage: o.ID, Heard: heardBefore(e, event, &shown)}
	}

	before := n.Alert
	shown.Settled = before.Settled && before.ID == shown.ID
	raiseUnheard := before.Event == message.EventRaised && e.live() && !e.acknowledged()
	if raiseUnheard {
		shown.Was = before.Was
	}

	switch {
	// An alert that has settled as active is shown as a reminder.
	case event == message.EventReminder && shown.Settled:
		shown.Event = event
	case raiseUnheard:
		shown.Event = message.EventRaised

	// Any other reminder is no news.
	case event == message.EventReminder:
		shown.Event = e.presentEvent()

	// A digest already shows the alert as resolved.
	case event == message.EventDigest:
	default:
		shown.Event = event
	}

	shown.Occurrences = before.Occurrences
	if before.ID != shown.ID {
		shown.Occurrences++
	}

	if e.isRestart() && n.Heard == 0 && e.Told() {
		shown.Restart = true
		e.Sent.Folded = true
		o.Starting = now.Add(startupPeriod)
		t.markOutageDirty(o)
	}

	n.Alert = shown
	n.First = e.Sent.First
	n.Chain = DeriveID(n.Chain, e.Sent.Chain)
	n.Channels = include(n.Channels, people...)
	t.putNote(n)
	return n
}

// dropSuperseded removes from an alert's note the people who are now sent something newer.
func (t *Tracker) dropSuperseded(e *Entry, event string, people []string) {
	n := t.notes[e.Alert.Series()]
	if n == nil {
		return
	}

	n.Channels = slices.DeleteFunc(slices.Clone(n.Channels), func(channel string) bool { return slices.Contains(people, channel) })
	n.Withheld = n.Withheld && event != message.EventRaised
	if len(n.Channels) == 0 {
		t.dropNote(n)
	} else {
		t.putNote(n)
	}
}

// noteUnsentEnd keeps a summary from showing an alert as active on a route that sends no ends.
func (t *Tracker) noteUnsentEnd(e *Entry) {
	if n := t.notes[e.Alert.Series()]; n != nil && n.Alert.ID == e.Alert.ID && !n.Alert.Restart {
		occurrences := n.Alert.Occurrences
		n.Alert = e.Alert
		n.Alert.Event = e.presentEvent()
		n.Alert.Occurrences = occurrences
		t.putNote(n)
	}
	t.noteFlapping(e)
}

// Gathering describes the messages about an alert that are held back from people.
type Gathering struct {
	Reason   Reason // ReasonGathered, ReasonRecurring or ReasonFlapping
	Channels []string
	Due      time.Time // the earliest time of their message
}

// Gathering reports whether the messages about an alert are kept for a summary. key is its Series.
func (t *Tracker) Gathering(key string) (Gathering, bool) {
	if f := t.flaps[key]; f.flapping() && len(f.Channels) > 0 {
		return Gathering{ReasonFlapping, f.Channels, f.Changed.Add(f.steadyAfter())}, true
	}
	if n := t.notes[key]; n != nil {
		why := ReasonGathered
		if holdsSecondEnds(n.Outage) {
			why = ReasonRecurring
		}
		return Gathering{why, n.Channels, t.outages[n.Outage].Due}, true
	}
	return Gathering{}, false
}
