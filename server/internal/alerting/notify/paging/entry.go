package paging

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/message"
	"banyan/store"
)

// Entry is what one route knows and has sent about one occurrence of an alert. It is stored until
// the alert closes, so that nothing is sent twice after a restart.
type Entry struct {
	Alert message.Alert
	Facts

	Phase   Phase
	Skipped Reason    // why it is in PhaseSkipped
	Hold    Reason    // why all but its end is held back: shelving, maintenance or the route; or empty
	Hiding  Hiding    // by a root cause
	Doubted time.Time // since when only a stale mirror has shown it; zero once its owner confirms it
	Sent    Sent

	volatileState
}

// Facts is the part of an alert's state that receivers are not shown.
type Facts struct {
	Serial   uint64     // grows with each transition
	Worsened int        // grows each time that it gets worse
	Closed   bool       // it is no longer open; if it is still active, it was withdrawn
	Mounted  bool       // another node owns it
	Site     model.Path // the root of its owner's tree, or of its device's tenant
	Match    Match
	// InputSilent means that it is unknown only because its input is overdue, which is not sent.
	InputSilent bool

	Cause  string       // the ID of its root cause
	Blind  bool         // it has no input, because a device or a link is down
	Covers []model.Path // the subtrees for which it is the root cause
	Began  time.Time    // of a root cause: when contact was lost, before its delay; zero if that is not known
	// Upstream has the parent of a device that is down, and that one's parents. It is not stored.
	Upstream []model.Path
}

// Phase is how far a route has got with an alert.
type Phase uint8

// The phases.
const (
	PhaseUntold       Phase = iota // not sent yet; it will be once nothing holds it back
	PhaseHandled                   // it was acknowledged before the route could send it
	PhaseMissed                    // it began and ended while its site was unreachable; a digest will mention it
	PhaseSkipped                   // it ended without being sent, and never will be
	PhaseTold                      // it was sent as raised
	PhaseAcknowledged              // its acknowledgement was sent too
	PhaseEnded                     // it was sent, and has ended
)

// Match is how a route's filters select an alert.
type Match uint8

// The matches.
const (
	Direct    Match = iota
	Reached         // it is the root cause for something that the filters select
	Unmatched       // the filters do not select it, or no longer do
)

// Hiding says whether a root cause is reported in place of an alert.
type Hiding uint8

// The states of hiding.
const (
	Shown         Hiding = iota
	BehindCause          // the route reports its root cause instead
	AwaitingInput        // the cause has ended, and the alert has had no input since
)

// Sent records what the route has sent about an alert.
type Sent struct {
	Channels   []string  // the recipients that know of it, and will be sent its end
	First      time.Time // when it was sent as raised, or as worse; escalation counts from then
	Last       time.Time // when the wait for the next reminder began
	Steps      int       // escalation steps sent
	Unmarked   bool      // Tracker.Escalated has not been called for the latest step
	Deferred   []Deferral
	Severity   model.Severity
	Worsened   int      // Facts.Worsened at First
	Severities []string // all with which it was raised, oldest first
	Input      Input
	Outdated   Reason // why the last message is out of date, so that a reminder is due at once; or empty
	Folded     bool   // it is a restart that an outage's summary lists; people are sent nothing more
	Chain      string // a hash chain over all its messages, from which their IDs are derived
}

// Input is the state of an alert's input as last sent to the receivers.
type Input uint8

// The states of input.
const (
	InputKnown   Input = iota
	InputMixed         // an escalation has shown it as unknown, to one channel only
	InputUnknown       // all have heard that it is unknown
)

func inputOf(a *message.Alert) Input {
	if a.Unknown {
		return InputUnknown
	}
	return InputKnown
}

// volatileState is the part of an entry that is not stored. Its timers count only the time that
// this process has been running.
type volatileState struct {
	inputLost        time.Time
	unknownSince     time.Time // inputLost, or the end of the planned restart that explains it
	inputSeen        bool      // an observation has had it with its input
	briefGap         bool      // its input is known to have been missing for less than Policy.UnknownAfter
	causeEnded       time.Time // in AwaitingInput
	repeatAfterCause bool      // a reminder is due when it is Shown again
	holdEnds         time.Time // of a hold that a stale mirror no longer shows
	ackSeen          bool      // an observation has had the acknowledgement

	hiddenBy   string     // the ID of the root cause that last hid it
	window     model.Path // the maintenance window that last covered it
	unreported bool       // it was skipped, and Tracker.Unsent has not been called yet
}

// Told reports whether the route has sent the alert.
func (e *Entry) Told() bool { return e.Phase >= PhaseTold }

// Finished reports whether the route will send nothing more about the alert.
func (e *Entry) Finished() bool { return e.Phase == PhaseSkipped || e.Phase == PhaseEnded }

// live reports whether the alert is open and active, and the route has not finished with it.
func (e *Entry) live() bool { return e.Alert.Active && !e.Closed && !e.Finished() }

// held reports whether shelving, maintenance or the route holds the alert back.
func (e *Entry) held() bool { return e.Hold != "" }

func (e *Entry) acknowledged() bool { return e.Alert.AcknowledgedBy != "" }
func (e *Entry) unconfirmed() bool  { return !e.Doubted.IsZero() }

// shown returns the alert as receivers see it. A brief gap in its input, such as one failed poll, is
// not shown, because a further message would have to take that back.
func (e *Entry) shown() message.Alert {
	a := e.Alert
	if a.Unknown && e.briefGap && e.Sent.Input == InputKnown {
		a.Unknown = false
		a.Reason = ""
	}
	return a
}

// skip finishes an alert that was never sent. The first reason stands.
func (e *Entry) skip(why Reason) {
	if e.Phase == PhaseUntold || e.Phase == PhaseHandled {
		e.Phase = PhaseSkipped
		e.Skipped = why
		e.unreported = true
	}
}

// suppression returns what keeps an unsent alert from being sent, apart from the schedule, or "".
func (e *Entry) suppression() Reason {
	switch {
	case e.held():
		return e.Hold
	case e.Hiding != Shown:
		return ReasonRootCause
	case e.unconfirmed():
		return ReasonUnconfirmed
	}
	return ""
}

// forceReminder makes a reminder due at once, if the alert was sent.
func (e *Entry) forceReminder(why Reason) {
	if e.Told() {
		e.Sent.Outdated = why
	}
}

// followClock restarts the timers that began in what is now the future.
func (e *Entry) followClock(now time.Time) {
	for _, past := range []*time.Time{&e.Sent.First, &e.Sent.Last, &e.Doubted, &e.inputLost, &e.unknownSince, &e.causeEnded} {
		*past = UnlessAhead(*past, now)
	}
	e.holdEnds = UnlessAhead(e.holdEnds, now.Add(confirmWithin))
}

// UnlessAhead returns a past time, or now if the clock has since been set back before it.
func UnlessAhead(past, now time.Time) time.Time {
	if past.Sub(now) > store.ClockStep {
		return now
	}
	return past
}

// include adds items to a set without changing the original.
func include(set []string, items ...string) []string {
	for _, item := range items {
		if !slices.Contains(set, item) {
			set = append(slices.Clip(set), item)
		}
	}
	return set
}

// without removes an item from a set without changing the original.
func without(set []string, item string) []string {
	return slices.DeleteFunc(slices.Clone(set), func(other string) bool { return other == item })
}
