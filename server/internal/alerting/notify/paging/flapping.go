package paging

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// An alert flaps from its third occurrence within flapWindow, until it has not changed for flapSettle.
// A value that crosses its limit again flaps from the second. It must then stay clear for as long as it
// has flapped, up to hoverSettle.
const (
	flapRaises  = 3
	hoverRaises = 2
	hoverSettle = 30 * time.Minute
	flapWindow  = 10 * time.Minute
	flapSettle  = 5 * time.Minute
	// settledWait lets alerts that flapped together share one summary.
	settledWait = 10 * time.Second
	// settledID is the ID of a pseudo-outage without a scope. Its summary reports the alerts, other
	// than root causes, that have stopped flapping.
	settledID = "settled"
)

// flap tracks an alert across its occurrences, to detect flapping.
type flap struct {
	Key     string      `json:"key"`
	Raises  []time.Time `json:"raises"` // within flapWindow
	Changed time.Time   `json:"changed"`
	Steps   int         `json:"steps,omitempty"` // escalation steps sent
	stored  bool

	// These are set while it flaps.
	Since   time.Time `json:"since,omitzero"`
	Lasted  time.Time `json:"lasted,omitzero"`  // when people were last notified of a lasting occurrence
	Renewed time.Time `json:"renewed,omitzero"` // when such an occurrence restarted the escalation
	Drops   int       `json:"drops,omitempty"`
	// Uncounted is set once its definition's flap_count holds it active, so that changes are not seen.
	Uncounted    bool           `json:"uncounted,omitempty"`
	Muted        bool           `json:"muted,omitempty"` // it has also changed while it was held, which Drops does not count
	Told         time.Time      `json:"told,omitzero"`   // when people were last notified of it
	Severity     model.Severity `json:"severity,omitempty"`
	Acknowledged bool           `json:"acknowledged,omitempty"`
	Channels     []string       `json:"channels,omitempty"`  // the people who will be sent how it settles
	Withdrawn    bool           `json:"withdrawn,omitempty"` // its last end was a withdrawal
	Latest       *storedEntry   `json:"latest,omitempty"`    // its latest occurrence
}

func (f *flap) flapping() bool { return f != nil && f.Drops > 0 }

// mark sets an alert's flapping fields, if it is flapping.
func (f *flap) mark(shown *message.Alert) {
	if f.flapping() {
		shown.Flapping = true
		shown.Occurrences = f.Drops
		shown.FlappingSince = f.Since.UTC()
	}
}

// recurring reports whether it has had more than one outage lately.
func (f *flap) recurring() bool { return f != nil && len(f.Raises) > 1 || f.flapping() }

// noteRaise counts a new occurrence. An occurrence of a flapping alert continues the escalation of
// the earlier ones, since none of them may last long enough to escalate.
func (t *Tracker) noteRaise(e *Entry, s Situation) {
	f := t.flaps[e.Alert.Series()]
	if f == nil {
		f = &flap{Key: e.Alert.Series()}
		t.flaps[f.Key] = f
	}
	f.Raises = slices.DeleteFunc(append(f.Raises, s.Now), func(at time.Time) bool { return s.Now.Sub(at).Abs() > flapWindow })
	f.Raises = f.Raises[max(len(f.Raises)-flapRaises, 0):]
	f.Changed = s.Now
	t.markFlapDirty(f)

	switch {
	case f.flapping():
		f.Drops++

	// It begins to flap.
	case len(f.Raises) == flapRaises, len(f.Raises) == hoverRaises && hasLimit(&e.Alert):
		f.Since = f.Raises[0]
		f.Drops = len(f.Raises)
		t.removeFromOutage(f)

	// It is a new problem, which escalates from the start.
	case len(f.Raises) == 1 && !t.notes[f.Key].stillDown(e):
		f.Steps = 0
	}

	switch n := t.notes[f.Key]; {
	case f.flapping() && !f.Acknowledged:
		e.continueEscalation(cmp.Or(f.Renewed, f.Since), f.Steps, s)
	case n.stillDown(e):
		e.continueEscalation(n.First, f.Steps, s)
	}
}

func hasLimit(a *message.Alert) bool { return strings.ContainsAny(a.Limit, "<>") }

func (e *Entry) continueEscalation(first time.Time, steps int, s Situation) {
	e.Sent.First = first
	e.Sent.Steps = steps
	e.Sent.Unmarked = steps > 0 && !e.isTimeFor(0, s)
	e.Sent.addRecipients(e.resolve(s.reached(steps), s)...)
}

// removeFromOutage removes an alert that begins to flap from the outage that was gathering it.
func (t *Tracker) removeFromOutage(f *flap) {
	if n := t.notes[f.Key]; n != nil {
		f.Channels = n.Channels
		f.continueSecond(n)
		t.dropNote(n)
	}
	for _, o := range t.outages {
		if _, has := o.Back[f.Key]; has {
			delete(o.Back, f.Key)
			t.markOutageDirty(o)
		}
	}
}

// noteFlapping records the latest occurrence of a flapping alert.
func (t *Tracker) noteFlapping(e *Entry) {
	f := t.flaps[e.Alert.Series()]
	mentioned := e.Told() || e.Skipped == ReasonDuringOutage
	if f == nil || !mentioned {
		return
	}

	if f.flapping() && (f.Latest == nil || f.Latest.Serial <= e.Serial) {
		f.Latest = storedOf(e)
		f.Acknowledged = f.Acknowledged || e.acknowledged()
		f.Uncounted = f.Uncounted || e.Alert.Flapping
	}
	f.Steps = max(f.Steps, e.Sent.Steps)
	t.markFlapDirty(f)
}

// noteHeldChange keeps an alert from counting as steady while it goes on flapping in maintenance.
func (t *Tracker) noteHeldChange(e, before *Entry, now time.Time) {
	changed := before.Alert.ID == "" || before.Alert.Active != e.Alert.Active
	unsent := !e.Told() && e.held()
	if f := t.flaps[e.Alert.Series()]; f.flapping() && changed && unsent {
		f.Changed = now
		f.Muted = true
		t.markFlapDirty(f)
	}
}

// passes reports whether people are sent an event of a flapping alert, and records that if so.
// worse means that the alert has got worse without a change of severity.
func (f *flap) passes(event string, worse bool, s Situation) bool {
	switch event {
	case message.EventEscalated, message.EventAcknowledged:
		return true
	case message.EventRaised, message.EventReminder:
		reminderDue := s.Repeat > 0 && !f.Acknowledged && s.Now.Sub(f.Told) >= s.Repeat
		if s.Severity > f.Severity || worse || reminderDue {
			f.Told = s.Now
			f.Acknowledged = false
			f.Severity = max(f.Severity, s.Severity)
			return true
		}
	}
	return false
}

// settleFlaps ends the flapping of what has been steady, up or down, and forgets old outages.
func (t *Tracker) settleFlaps(now time.Time) {
	for key, f := range t.flaps {
		f.Changed = UnlessAhead(f.Changed, now)
		f.Since = UnlessAhead(f.Since, now)
		f.Told = UnlessAhead(f.Told, now)

		live := t.liveOccurrence(key)
		if f.unsettledBy(live) {
			f.Changed = now
		}
		if t.isLasting(f, live, now) {
			t.announceLasting(f, live, now)
		}
		if now.Sub(f.Changed) >= f.steadyAfter() || !t.gathers() {
			t.settleFlap(f, now)
		}
	}
}

// unsettledBy reports whether an active occurrence, which may be nil, keeps it from counting as steady.
func (f *flap) unsettledBy(live *Entry) bool {
	switch {
	case live == nil:
		return false

	// Its definition's flap_count holds it active, and hides its changes.
	case live.Alert.Flapping:
		return true

	// While its latest occurrence is held back, neither "up" nor "down" can be sent.
	case f.flapping():
		return !live.Told() && !live.acknowledged()
	}
	return false
}

// steadyAfter returns how long the alert must stay unchanged before its flap is ended.
func (f *flap) steadyAfter() time.Duration {
	switch {
	case f.Uncounted: // its definition has waited already
		return settledWait
	case f.flapping() && f.isWithinLimit():
		return min(max(flapSettle, f.Changed.Sub(f.Since)), hoverSettle)
	case f.flapping():
		return flapSettle
	}
	return flapWindow
}

// isWithinLimit reports whether the alert is of a limit, and its latest occurrence has cleared.
func (f *flap) isWithinLimit() bool {
	return f.Latest != nil && hasLimit(&f.Latest.Alert) && !f.Latest.Alert.Active
}

// noteEnd ends the flapping of an alert that is withdrawn, since nothing is left to wait for, and returns
// who knew of it. An alert whose occurrences all end that way goes on flapping.
func (t *Tracker) noteEnd(e *Entry, event string) (informed []string) {
	f := t.flaps[e.Alert.Series()]
	if f == nil || !message.IsEnd(event) {
		return nil
	}

	t.markFlapDirty(f)
	isUsualEnd := f.Withdrawn
	f.Withdrawn = event == message.EventWithdrawn
	isFinal := f.Withdrawn && !isUsualEnd && t.liveOccurrence(f.Key) == nil
	if !isFinal || !f.flapping() {
		return nil
	}
	delete(t.flaps, f.Key)
	return f.Channels
}

// settleFlap ends a flap. If the alert was flapping, it is added to an outage, whose summary
// reports its final state.
func (t *Tracker) settleFlap(f *flap, now time.Time) {
	t.markFlapDirty(f)
	delete(t.flaps, f.Key)
	if !f.flapping() || f.Latest == nil || len(f.Channels) == 0 {
		return
	}

	e := f.Latest.entry()
	event := e.presentEvent()
	if event == message.EventKnown {
		event = message.EventReminder
	}
	if !e.Alert.Active && !t.policy.SendResolved {
		return
	}

	var o *outage
	switch due := now.Add(settledWait); {
	case len(e.Covers) == 0:
		o = t.pseudoOutage(settledID, due)

	// An outage would draw in the other devices of its site.
	case t.isAlone(e):
		o = t.pseudoOutage(settledID+" "+e.Site.String(), due)
	default:
		o = t.outageFor(e, now)
		t.gatherUntil(o, due)
	}
	if len(e.Covers) > 0 {
		o.noteReturn(e, message.Return{Since: f.Since, Ended: f.Changed, Drops: f.Drops, Uncounted: f.Uncounted || f.Muted, Down: e.Alert.Active})
		t.markOutageDirty(o)
	}

	n := &note{Outage: o.ID, Alert: e.Alert, Channels: f.Channels, Heard: f.Severity, Chain: DeriveID(e.Sent.Chain, "settled")}
	n.Withheld = f.Acknowledged && e.live()
	n.Alert.Event = event
	n.Alert.Occurrences = f.Drops
	n.Alert.Settled = true
	n.Alert.Flapping = false
	t.putNote(n)
}
