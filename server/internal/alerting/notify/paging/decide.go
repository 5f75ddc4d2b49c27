package paging

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
)

// Situation is all that a decision depends on, apart from the entry.
type Situation struct {
	*Policy
	Now       time.Time
	OnDuty    bool
	Standby   bool                                  // it is off duty because it is a standby route
	Resolve   Resolver                              // may be nil
	Unreached func(to Recipient, alert string) bool // as in Tracker
	Severity  model.Severity                        // of the alert, or of the worst that it hides
	Flapping  bool                                  // it is flapping, and nobody has acknowledged that
	Withheld  bool                                  // it is held back for the summary of an outage, or until it stops flapping
}

// Decision is what to send about an alert, and why.
type Decision struct {
	Event  string // one of message.Events, a digest for a mere mention, or empty to send nothing
	Reason Reason
}

func send(event string, why Reason) Decision { return Decision{event, why} }
func nothing(why Reason) Decision            { return Decision{Reason: why} }

// Decide returns the next thing to send about an alert. It changes nothing. After sending, the
// caller records that and asks again: an alert that came and went is two messages.
func Decide(e *Entry, s Situation) Decision {
	switch e.Phase {
	case PhaseSkipped:
		return nothing(e.Skipped)
	case PhaseEnded:
		return nothing(ReasonEnded)
	case PhaseHandled:
		return nothing(ReasonHandled)
	case PhaseMissed:
		if !s.OnDuty {
			return nothing(ReasonOffDuty)
		}
		return send(message.EventDigest, ReasonDuringOutage)
	case PhaseUntold:
		return decideUntold(e, s)
	case PhaseTold, PhaseAcknowledged:
	}

	switch {
	// An acknowledgement of a less severe state does not cover a worse one.
	case e.worse(s) && e.muted(s) == "":
		return send(message.EventRaised, ReasonWorse)

	// The occurrences of a flapping alert may all be too short to escalate while they are active.
	case s.Flapping && e.escalationDue(s):
		return send(message.EventEscalated, ReasonUnattended)

	// Notified channels are sent the acknowledgement and the end, even while the alert is suppressed.
	case e.acknowledged() && e.Phase == PhaseTold && s.SendAcknowledged:
		return send(message.EventAcknowledged, ReasonAcknowledged)
	case !e.live() && !s.SendResolved:
		return nothing(ReasonEndsNotSent)
	case !e.Alert.Active:
		return send(message.EventResolved, ReasonEnded)
	case e.Closed:
		return send(message.EventWithdrawn, ReasonWithdrawn)
	}
	return decideActive(e, s)
}

// decideUntold decides on an alert that has not been sent to any receiver.
func decideUntold(e *Entry, s Situation) Decision {
	if why := e.muted(s); why != "" {
		return nothing(why)
	}

	// An alert that only a stale mirror shows may have closed long ago, so wait for its owner to
	// confirm it. A restart resets unknownSince, so a quarter of the wait is enough if Doubted is
	// old.
	watched := s.Now.Sub(e.unknownSince)
	oldDoubt := s.Now.Sub(e.Doubted) >= confirmWithin
	waited := watched >= confirmWithin || oldDoubt && watched >= confirmWithin/4
	if e.unconfirmed() && !waited {
		return nothing(ReasonUnconfirmed)
	}
	return send(message.EventRaised, ReasonNew)
}

// decideActive decides on an alert that was sent and is still active.
func decideActive(e *Entry, s Situation) Decision {
	muted := e.muted(s)
	unattended := !e.acknowledged()
	reportsInput := s.UnknownAfter > 0
	longUnknown := e.Alert.Unknown && !e.InputSilent && s.Now.Sub(e.unknownSince) >= s.UnknownAfter

	switch {
	case s.Withheld:
		return nothing(ReasonGathered)

	// A root cause does not stop an escalation: the problem existed before, and nobody has
	// acknowledged it.
	case e.escalationDue(s):
		return send(message.EventEscalated, ReasonUnattended)
	case e.stepReachesNobody(s):
		return send(message.EventEscalated, ReasonUnreached)
	case muted != "":
		return nothing(muted)

	// A reminder also says whether the input is known.
	case unattended && e.Sent.Outdated != "":
		return send(message.EventReminder, e.Sent.Outdated)
	case unattended && e.reminderDue(s):
		return send(message.EventReminder, ReasonRepeat)
	case unattended && !e.Sent.Folded && len(e.successors(s)) > 0:
		return send(message.EventReminder, ReasonHandover)
	case reportsInput && longUnknown && e.Sent.Input != InputUnknown:
		return send(message.EventUnknown, ReasonInputLost)
	case reportsInput && !e.Alert.Unknown && e.Sent.Input != InputKnown:
		return send(message.EventKnown, ReasonInputBack)

	case e.acknowledged():
		return nothing(ReasonAcknowledged)
	case len(e.Sent.Deferred) > 0:
		return nothing(ReasonCombined)
	}
	return nothing(ReasonUpToDate)
}

// muted returns the reason why the alert must not be raised or reminded of now, or "".
func (e *Entry) muted(s Situation) Reason {
	switch {
	case e.held():
		return e.Hold
	case e.Hiding == BehindCause:
		return ReasonRootCause
	case e.Hiding == AwaitingInput:
		return ReasonAwaitingInput
	case s.Standby:
		return ReasonStandby
	case !s.OnDuty:
		return ReasonOffDuty
	}
	return ""
}

// worse reports whether the alert has got worse since it was sent.
func (e *Entry) worse(s Situation) bool {
	return e.live() && (e.Worsened > e.Sent.Worsened || s.Severity > e.Sent.Severity)
}

func (e *Entry) reminderDue(s Situation) bool {
	return s.Repeat > 0 && s.Now.Sub(e.Sent.Last) >= s.Repeat
}

// record notes that an event is being sent. It returns the alert as the event shows it, and the
// channels that get it.
func (e *Entry) record(event string, s Situation) (shown message.Alert, to []string) {
	shown = e.shown()
	sent := &e.Sent
	to = sent.Channels

	switch event {
	case message.EventRaised:
		if e.Told() {
			shown.Was = sent.Severity.String()
		}
		to = include(s.Channels, sent.Channels...)
		shown.Severity = s.Severity.String()
		e.Phase = PhaseTold
		e.Alert.HandedBack = false
		*sent = Sent{
			Channels: sent.Channels, First: s.Now, Last: s.Now, Severity: s.Severity, Worsened: e.Worsened,
			Severities: include(sent.Severities, shown.Severity), Input: inputOf(&shown), Chain: sent.Chain,
		}

	case message.EventEscalated:
		to = []string{s.Steps[sent.Steps].Channel}
		shown.Severity = s.Severity.String()
		sent.Steps++
		sent.Unmarked = true
		if shown.Unknown && sent.Input == InputKnown {
			sent.Input = InputMixed
		}

	case message.EventReminder:
		to = s.reached(sent.Steps)
		if corrects := sent.Outdated != "" || sent.Input != inputOf(&shown); corrects {
			to = include(to, sent.Channels...)
		}
		shown.Severity = s.Severity.String()
		sent.Last = s.Now
		sent.Outdated = ""
		e.Alert.HandedBack = false
		sent.Input = inputOf(&shown)

	case message.EventUnknown, message.EventKnown:
		sent.Input = inputOf(&shown)

	case message.EventAcknowledged:
		e.Phase = PhaseAcknowledged
		sent.Input = max(sent.Input, inputOf(&shown))

	case message.EventDigest:
		shown.Event = message.EventResolved
		shown.Missed = true
		e.Phase = PhaseSkipped
		e.Skipped = ReasonDuringOutage
		return shown, e.resolve(s.Channels, s)

	default:
		e.Phase = PhaseEnded
	}

	if message.AsksToAct(event) { // other events go to those who got the earlier ones
		to = e.resolve(to, s)
		sent.addRecipients(to...)
	}
	shown.Announced = sent.Severities
	return shown, to
}
