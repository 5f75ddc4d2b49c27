package paging

import (
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// Recipient is a route's target as resolved when something was sent. A channel resolves to itself.
// A rota or a user resolves to a user, or to a problem. Lists of channels hold recipients in their
// String form.
type Recipient struct {
	Target  string // the path that the route names
	User    string
	Problem string // why nobody can be notified
}

// Resolver resolves a target at a time, for one alert.
type Resolver func(target string, a *message.Alert, now time.Time) Recipient

// RecipientOf is the inverse of String.
func RecipientOf(channel string) Recipient {
	target, rest, _ := strings.Cut(channel, " ")
	if problem, has := strings.CutPrefix(rest, "!"); has {
		return Recipient{Target: target, Problem: problem}
	}
	return Recipient{Target: target, User: rest}
}

// String is the stored form.
func (r Recipient) String() string {
	switch {
	case r.Problem != "":
		return r.Target + " !" + r.Problem
	case r.User != "":
		return r.Target + " " + r.User
	}
	return r.Target
}

// IsChannel reports whether the target is neither a rota nor a user.
func (r Recipient) IsChannel() bool { return r.User == "" && r.Problem == "" }

// latestFor returns the last recipient of a target in a list, or "".
func latestFor(channels []string, target string) string {
	for _, channel := range slices.Backward(channels) {
		if RecipientOf(channel).Target == target {
			return channel
		}
	}
	return ""
}

// resolve returns the current recipients for a list of targets or of earlier recipients.
func (e *Entry) resolve(channels []string, s Situation) (present []string) {
	if s.Resolve == nil {
		return channels
	}
	for _, channel := range channels {
		present = include(present, s.Resolve(RecipientOf(channel).Target, &e.Alert, s.Now).String())
	}
	return present
}

// successors returns the users who have come on call for a target since it was last paged for the
// alert.
func (e *Entry) successors(s Situation) []string {
	var last []string
	for _, channel := range e.Sent.Channels {
		r := RecipientOf(channel)
		if !r.IsChannel() && (r.Target == s.Fallback || slices.Contains(s.reached(e.Sent.Steps), r.Target)) {
			last = include(last, latestFor(e.Sent.Channels, r.Target))
		}
	}
	return slices.DeleteFunc(e.resolve(last, s), func(channel string) bool { return slices.Contains(last, channel) })
}

// addRecipients makes each recipient the latest of its target. Earlier users stay in the list, to
// be sent the end.
func (s *Sent) addRecipients(channels ...string) {
	for _, channel := range channels {
		if r := RecipientOf(channel); !r.IsChannel() || !slices.Contains(s.Channels, channel) {
			s.Channels = slices.DeleteFunc(slices.Clone(s.Channels), func(other string) bool {
				earlier := RecipientOf(other)
				return earlier == r || earlier.Target == r.Target && earlier.Problem != ""
			})
		}
		s.Channels = include(s.Channels, channel)
	}
}

// recordHandover is like record, for the reminder that only successors get. It restarts no timer.
func (e *Entry) recordHandover(s Situation) (shown message.Alert, to []string) {
	to = e.successors(s)
	e.Sent.addRecipients(to...)

	shown = e.shown()
	shown.Severity = s.Severity.String()
	shown.Announced = e.Sent.Severities
	if shown.Unknown && e.Sent.Input == InputKnown {
		e.Sent.Input = InputMixed
	}
	return shown, to
}

// isNewUser reports whether a recipient is a user whom a list does not have under any target.
func isNewUser(channel string, known []string) bool {
	user := RecipientOf(channel).User
	return user != "" && !slices.ContainsFunc(known, func(other string) bool { return RecipientOf(other).User == user })
}

// reaches reports whether a list has a recipient, or its user under any target.
func reaches(channels []string, channel string) bool {
	return slices.Contains(channels, channel) || RecipientOf(channel).User != "" && !isNewUser(channel, channels)
}

// oncePerUser leaves out a user's second and further targets.
func oncePerUser(channels []string) (distinct []string) {
	for _, channel := range channels {
		if RecipientOf(channel).User == "" || isNewUser(channel, distinct) {
			distinct = append(distinct, channel)
		}
	}
	return distinct
}

// Dismiss withdraws the alerts from each channel for which Resolve now has a problem, and returns those
// last messages. If the problem ends, the channel is reminded of them, as after a handover.
func (t *Tracker) Dismiss(reason string, now time.Time) []Message {
	dismissed := func(a *message.Alert) func(string) bool {
		return func(channel string) bool {
			return RecipientOf(channel).IsChannel() && t.Resolve(channel, a, now).Problem != ""
		}
	}

	var last round
	for _, id := range slices.Sorted(maps.Keys(t.entries)) {
		e := t.entries[id]
		shown := e.Alert
		shown.Value, shown.Current = "", ""
		shown.Reason = reason
		shown.Announced = e.Sent.Severities

		for _, d := range e.Sent.Deferred {
			e.Sent.endDeferral(d.Channel)
			e.Sent.addRecipients(t.Resolve(d.Channel, &e.Alert, now).String())
			t.markDirty(e)
		}
		for _, channel := range e.Sent.Channels {
			if e.live() && dismissed(&e.Alert)(channel) {
				last.add(Message{Channel: channel, Event: message.EventWithdrawn}, shown, e.Sent.Chain+reason)
				e.Sent.Channels = append(without(e.Sent.Channels, channel), t.Resolve(channel, &e.Alert, now).String())
				t.markDirty(e)
			}
		}
	}

	for _, n := range t.notes {
		n.Channels = slices.DeleteFunc(slices.Clone(n.Channels), dismissed(&n.Alert))
		t.putNote(n)
	}
	for _, f := range t.flaps {
		if f.Latest != nil {
			f.Channels = slices.DeleteFunc(slices.Clone(f.Channels), dismissed(&f.Latest.Alert))
			t.markFlapDirty(f)
		}
	}
	return last.sorted()
}
