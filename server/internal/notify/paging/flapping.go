package paging

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/notify/message"
)

// A link or a device flaps from its third outage within flapWindow, until it has not changed for flapSettle.
const (
	flapRaises = 3
	flapWindow = 10 * time.Minute
	flapSettle = 5 * time.Minute
	// settledWait lets links that flapped together share one summary.
	settledWait = 10 * time.Second
)

// flap follows a root cause over its occurrences.
type flap struct {
	Key     string      `json:"key"`
	Raises  []time.Time `json:"raises"` // within flapWindow
	Changed time.Time   `json:"changed"`
	Steps   int         `json:"steps,omitempty"` // of escalation

	// These are set while it flaps.
	Since time.Time `json:"since,omitzero"`
	Drops int       `json:"drops,omitempty"`
	// Uncounted is set once its definition's flap_count holds it active, so that changes are not seen.
	Uncounted    bool           `json:"uncounted,omitempty"`
	Told         time.Time      `json:"told,omitzero"` // when people last heard of it
	Severity     model.Severity `json:"severity,omitempty"`
	Acknowledged bool           `json:"acknowledged,omitempty"`
	Channels     []string       `json:"channels,omitempty"` // of people, who will hear how it settles
	Latest       *storedEntry   `json:"latest,omitempty"`   // its latest occurrence
}

func (f *flap) flapping() bool { return f != nil && f.Drops > 0 }

// recurring reports whether it has had more than one outage lately.
func (f *flap) recurring() bool { return f != nil && len(f.Raises) > 1 || f.flapping() }

// noteRaise counts a new occurrence of a root cause. One that flaps continues the escalation of those
// before it, since none of them may last long enough to escalate.
func (t *Tracker) noteRaise(e *Entry, s Situation) {
	f := t.flaps[e.Alert.Series()]
	if f == nil {
		f = &flap{Key: e.Alert.Series()}
		t.flaps[f.Key] = f
	}
	f.Raises = slices.DeleteFunc(append(f.Raises, s.Now), func(at time.Time) bool { return s.Now.Sub(at).Abs() > flapWindow })
	f.Raises = f.Raises[max(len(f.Raises)-flapRaises, 0):]
	f.Changed = s.Now
	t.touchFlap(f)

	switch {
	case f.flapping():
		f.Drops++
	case len(f.Raises) == flapRaises:
		f.Since = f.Raises[0]
		f.Drops = flapRaises
		t.takeOver(f)
	case len(f.Raises) == 1:
		f.Steps = 0
	}

	if f.flapping() && !f.Acknowledged {
		e.Sent.First = f.Since
		e.Sent.Steps = f.Steps
		e.Sent.Channels = include(e.Sent.Channels, s.reached(f.Steps)...)
	}
}

// takeOver removes a root cause that begins to flap from the outage that was gathering it.
func (t *Tracker) takeOver(f *flap) {
	if n := t.notes[f.Key]; n != nil {
		f.Channels = n.Channels
		t.dropNote(n)
	}
	for _, o := range t.outages {
		if _, has := o.Back[f.Key]; has {
			delete(o.Back, f.Key)
			t.touchOutage(o)
		}
	}
}

// noteFlapping keeps what a flapping root cause needs of its latest occurrence.
func (t *Tracker) noteFlapping(e *Entry) {
	f := t.flaps[e.Alert.Series()]
	if f == nil || !e.Told() {
		return
	}

	if f.flapping() && (f.Latest == nil || f.Latest.Serial <= e.Serial) {
		f.Latest = storedOf(e)
		f.Acknowledged = f.Acknowledged || e.acknowledged()
		f.Uncounted = f.Uncounted || e.Alert.Flapping
	}
	f.Steps = max(f.Steps, e.Sent.Steps)
	t.touchFlap(f)
}

// passes reports whether people are sent an event of a root cause that flaps.
func (f *flap) passes(event string, s Situation) bool {
	switch event {
	case message.EventEscalated, message.EventAcknowledged:
		return true
	case message.EventRaised, message.EventReminder:
		reminderDue := s.Repeat > 0 && !f.Acknowledged && s.Now.Sub(f.Told) >= s.Repeat
		if s.Severity > f.Severity || reminderDue {
			f.Told = s.Now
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

		if live := t.liveOccurrence(key); live != nil && live.Alert.Flapping {
			f.Changed = now
		}
		if now.Sub(f.Changed) >= f.steadyAfter() || !t.gathers() {
			t.settleFlap(f, now)
		}
	}
}

// steadyAfter is how long it must not change before it is over.
func (f *flap) steadyAfter() time.Duration {
	switch {
	case f.Uncounted: // its definition has waited already
		return settledWait
	case f.flapping():
		return flapSettle
	}
	return flapWindow
}

// settleFlap passes a root cause that has flapped to an outage, whose summary says how it ended.
func (t *Tracker) settleFlap(f *flap, now time.Time) {
	delete(t.flaps, f.Key)
	t.touchFlap(f)
	if !f.flapping() || f.Latest == nil || len(f.Channels) == 0 {
		return
	}

	e := f.Latest.entry()
	event := e.presentEvent()
	if event == message.EventKnown {
		event = message.EventRaised
	}
	if !e.Alert.Active && !t.policy.SendResolved {
		return
	}

	o := t.outageFor(e, now)
	o.noteReturn(e, message.Return{Since: f.Since, Ended: f.Changed, Drops: f.Drops, Uncounted: f.Uncounted, Down: e.Alert.Active})
	t.limit(o, now.Add(settledWait))

	n := &note{Outage: o.ID, Alert: e.Alert, Channels: f.Channels, Heard: f.Severity, Chain: DeriveID(e.Sent.Chain, "settled")}
	n.Alert.Event = event
	n.Alert.Occurrences = f.Drops
	t.putNote(n)
}
