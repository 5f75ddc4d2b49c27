package paging

import (
	"cmp"
	"reflect"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// Observation is the current state of an alert, as one route sees it: the input of a Tracker.
type Observation struct {
	Alert message.Alert
	Facts

	Silenced   Reason     // ReasonShelved, ReasonMaintenance or empty
	Window     model.Path // the maintenance window that silences it, or the root
	Quiet      bool       // it cleared while it was silenced
	Stale      bool       // its owner is unreachable, and the mirror may be older than what was sent
	Unseen     bool       // it began and ended while its owner was unreachable
	AckPending bool       // its acknowledgement is queued on this node for the owner
	Lapsed     bool       // its last acknowledgement ran out at a receiver, which is paging again by itself

	// Adopted is set if the route is new or was changed. It then picks up alerts that still need
	// attention, and not those that are already over or handled.
	Adopted bool
	// Inherited is set if the alert has been acknowledged from its start, because it continues another.
	Inherited bool
}

// Observe takes the new state of an alert.
func (t *Tracker) Observe(o Observation, now time.Time) {
	if t.holdBack(&o, now) {
		return
	}
	ackSeen := o.Alert.AcknowledgedBy != ""

	var before Entry
	e := t.entries[o.Alert.ID]
	switch {
	case e != nil:
		before = *e
		e.keepNewer(&o, now)
	case o.Match == Unmatched, t.policy.Disabled:
		return
	default:
		e = t.newEntry(&o, now)
	}

	t.update(e, &o, now)
	if !reflect.DeepEqual(&before, e) {
		t.markDirty(e)
	}
	e.ackSeen = e.ackSeen || ackSeen
	e.window = cmp.Or(o.Window, e.window)

	if !e.Closed || o.Unseen {
		t.closeEarlier(e, now)
	}
	t.noteFlapping(e)
	t.noteHeldChange(e, &before, now)
	t.review(e, t.situation(now))
}

// newEntry creates the entry for an alert that the tracker does not know yet.
func (t *Tracker) newEntry(o *Observation, now time.Time) *Entry {
	e := &Entry{Sent: Sent{Chain: t.closed[o.Alert.ID].chain}}
	if o.Stale {
		e.Doubted = now
	}

	over := !o.Alert.Active
	closedUnseen := o.Unseen && o.Closed
	switch {
	case over && o.Adopted:
		e.skip(ReasonBeforeRoute)

	// It came and went while its owner was unreachable.
	case over && (closedUnseen || t.endedDuringLinkOutage(o)):
		t.markMissed(e, o)
	case o.Inherited, o.Adopted && o.Alert.AcknowledgedBy != "":
		e.Phase = PhaseHandled
	}
	return e
}

// update applies an observation to an entry. Each step compares the two, so the order matters.
func (t *Tracker) update(e *Entry, o *Observation, now time.Time) {
	hold := o.Silenced
	switch {
	case t.policy.Disabled:
		hold = ReasonDisabled
	case o.Match == Unmatched:
		hold = cmp.Or(hold, ReasonUnmatched)
	}
	if moved := e.Alert.Key != "" && e.Alert.Key != o.Alert.Key; moved {
		t.dropKey(e)
		e.Hold = hold // its route may have been rewritten a moment earlier, which is no reason for a reminder
	}

	if e.Phase == PhaseUntold && !o.Alert.Active {
		if e.unconfirmed() || e.Hiding != Shown && t.endedDuringLinkOutage(o) {
			t.markMissed(e, o)
		}
	}
	e.updatePhase(o)
	e.noteHandBack(o)

	lacking := func(channel string) bool {
		return latestFor(e.Sent.Channels, channel) == "" && e.Sent.deferralAt(channel) < 0
	}
	switch {
	case e.held() && hold == "":
		e.forceReminder(ReasonSuppressionEnded)
	case o.Adopted && slices.ContainsFunc(t.policy.Channels, lacking):
		e.forceReminder(ReasonNewChannel)
	}

	e.updateDoubt(o, now)
	e.Alert = o.Alert
	o.Began = cmp.Or(e.Began, o.Began)
	e.Facts = o.Facts
	e.Hold = hold
	t.put(e)
}

// updatePhase makes the transitions that need no message.
func (e *Entry) updatePhase(o *Observation) {
	switch {
	// It disappeared for a moment.
	case e.Phase == PhaseSkipped && e.Closed && !o.Closed:
		e.Phase = PhaseUntold
		e.Skipped = ""
		if o.Alert.AcknowledgedBy != "" {
			e.Phase = PhaseHandled
		}

	// What begins and ends while it is suppressed pages nobody.
	case !o.Alert.Active && e.suppression() != "":
		e.skip(e.suppression())
	case !o.Alert.Active && o.Quiet:
		e.skip(ReasonSuppressed)
	case o.Alert.Active && o.Closed:
		e.skip(cmp.Or(e.suppression(), ReasonWithdrawn))
	}

	if o.Alert.AcknowledgedBy != "" {
		return
	}
	if e.Phase == PhaseHandled {
		e.Phase = PhaseUntold
	}
	if e.Phase == PhaseAcknowledged {
		e.Phase = PhaseTold
		e.forceReminder(ReasonUnacknowledged)
	}
}

// updateDoubt notes whether only a stale mirror has shown the alert.
func (e *Entry) updateDoubt(o *Observation, now time.Time) {
	ownerStarting := e.unconfirmed() && o.Alert.Unknown && !e.Told() // it cannot confirm the alert yet
	switch {
	case !o.Stale && !ownerStarting:
		e.Doubted = time.Time{}
	case !e.unconfirmed() && o.Alert.Active && !e.Told():
		e.Doubted = now
	}
}

// closeEarlier closes the occurrences that a later one has replaced.
func (t *Tracker) closeEarlier(e *Entry, now time.Time) {
	for _, earlier := range slices.Clone(t.byKey[e.Alert.Key]) {
		if !earlier.Closed && earlier.Serial < e.Serial {
			t.closeUnobserved(earlier, "a later occurrence has replaced it")
			t.review(earlier, t.situation(now))
		}
	}
}

// Conceal withdraws an alert that the route may no longer send, without its present value.
func (t *Tracker) Conceal(id, reason string, now time.Time) {
	delete(t.regressions, id)
	if e := t.entries[id]; e != nil && !e.Closed {
		e.Alert.Value = ""
		e.Alert.Current = ""
		t.closeUnobserved(e, reason)
		t.review(e, t.situation(now))
	}
}
