package notify

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/fault"
	"banyan/store"
)

// unlessAhead returns a past time, or now if the clock has since been set back before it.
func unlessAhead(past, now time.Time) time.Time {
	if past.Sub(now) > store.ClockStep {
		return now
	}
	return past
}

// followClock restarts the timers that began in what is now the future.
func (a *tracked) followClock(now time.Time) {
	for _, past := range []*time.Time{&a.First, &a.Last, &a.Doubted, &a.unknownSince, &a.causeEnded} {
		*past = unlessAhead(*past, now)
	}
	a.heldUntil = unlessAhead(a.heldUntil, now.Add(confirmWithin))
}

// next is the event to report about an alert, or "".
func (t *tracker) next(a *tracked, now time.Time, onDuty bool) string {
	a.followClock(now)
	r, audible := t.route, !a.Held && !a.Hidden && onDuty
	switch {
	case a.Done:
	case !a.announced():
		watched := now.Sub(a.unknownSince) // a restart resets it, so a quarter is enough once the doubt is old
		if audible && !a.Handled && (!a.Doubtful || watched >= confirmWithin || watched >= confirmWithin/4 && now.Sub(a.Doubted) >= confirmWithin) {
			return eventRaised
		}
	case audible && a.Alert.Active && !a.Closed && (a.Worsened > a.ToldWorse || t.severityOf(a) > a.Told):
		return eventRaised
	case a.acknowledged() && !a.AckSent && r.sendAcknowledged:
		return eventAcknowledged
	case !a.Alert.Active:
		if r.sendResolved {
			return eventResolved
		}
	case a.Closed:
		if r.sendResolved {
			return eventWithdrawn
		}
	case a.Held || !onDuty:
	// A root cause does not stop an escalation: the problem was there before, and nobody has taken it.
	case !a.acknowledged() && a.Steps < len(r.steps) && now.Sub(a.First) >= r.steps[a.Steps].after:
		return eventEscalated
	case a.Hidden:
	case !a.acknowledged() && (a.Again || r.repeat > 0 && now.Sub(a.Last) >= r.repeat && now.After(a.Last)):
		return eventReminder
	case r.unknownAfter == 0:
	case a.Alert.Unknown && !a.UnknownSent && now.Sub(a.unknownSince) >= r.unknownAfter:
		return eventUnknown
	case !a.Alert.Unknown && (a.UnknownSent || a.UnknownShown):
		return eventKnown
	}
	return ""
}

// record notes that an event is being sent. It returns the alert as the event shows it, and the
// channels that get it.
func (t *tracker) record(a *tracked, event string, now time.Time) (shown Alert, to []string) {
	t.dirty[a.Alert.ID] = true
	shown, to = a.Alert, t.route.channels
	severity := t.severityOf(a)
	if event == eventRaised {
		a.Announced = include(a.Announced, severity.String())
	}
	shown.Announced = a.Announced
	switch event {
	case eventRaised:
		if a.announced() {
			shown.Was = a.Told.String()
		}
		for _, channel := range a.Channels {
			to = include(to, channel)
		}
		a.First, a.Steps, a.Told, a.ToldWorse = now, 0, severity, a.Worsened
		a.Last, a.Again, a.AckSent, a.UnknownSent, a.UnknownShown = now, false, false, shown.Unknown, false
	case eventEscalated:
		to = []string{t.route.steps[a.Steps].channel}
		a.Steps, a.UnknownShown = a.Steps+1, a.UnknownShown || shown.Unknown
	case eventReminder:
		for _, s := range t.route.steps[:min(a.Steps, len(t.route.steps))] {
			to = include(to, s.channel)
		}
		if a.Again || a.UnknownShown || a.UnknownSent != shown.Unknown { // it corrects an earlier message
			for _, channel := range a.Channels {
				to = include(to, channel)
			}
		}
		a.Last, a.Again, a.UnknownSent, a.UnknownShown = now, false, shown.Unknown, false
	case eventUnknown, eventKnown:
		a.UnknownSent, a.UnknownShown = shown.Unknown, false
		return shown, a.Channels
	case eventAcknowledged:
		a.AckSent, a.UnknownSent = true, a.UnknownSent || shown.Unknown
		return shown, a.Channels
	default:
		a.Done = true
		return shown, a.Channels
	}
	for _, channel := range to {
		a.Channels = include(a.Channels, channel)
	}
	shown.Severity = severity.String()
	return shown, to
}

// flush returns the notifications of the groups that are due, and when the next group is.
func (t *tracker) flush(now time.Time) (out []outgoing, next time.Time) {
	var due []*group
	for key, g := range t.groups {
		if g.due.Sub(now) > t.route.groupWait+t.route.groupInterval+store.ClockStep { // the clock was set back
			g.due, g.last = now, time.Time{}
		}
		switch {
		case len(g.waiting) == 0:
			if now.Sub(g.last) >= t.route.groupInterval {
				delete(t.groups, key)
			}
		case !now.Before(g.due):
			due = append(due, g)
		case next.IsZero() || g.due.Before(next):
			next = g.due
		}
	}
	if len(due) > 0 {
		t.weigh()
	}
	slices.SortFunc(due, func(a, b *group) int { return a.due.Compare(b.due) })
	for _, g := range due {
		out = append(out, t.flushGroup(g, now)...)
	}
	return out, next
}

// flushGroup reports every transition of the waiting alerts: one that was raised and has cleared
// meanwhile is in two notifications. Each further occurrence of an alert goes into a later round,
// so that the last message about it is about its latest occurrence.
func (t *tracker) flushGroup(g *group, now time.Time) []outgoing {
	waiting := slices.SortedFunc(maps.Values(g.waiting), func(a, b *tracked) int { return compareAlerts(&a.Alert, &b.Alert) })
	clear(g.waiting)
	onDuty := t.route.schedule.covers(now)
	rounds, used := [][]outgoing{nil}, map[string]int{}
	for _, latest := range waiting {
		for _, a := range t.upTo(latest) {
			t.updateHidden(a, now)
			round, sent := used[a.Alert.Key], false
			for event := t.next(a, now, onDuty); event != ""; event = t.next(a, now, onDuty) {
				if round == len(rounds) {
					rounds = append(rounds, nil)
				}
				rounds[round], g.last, sent = t.report(rounds[round], a, event, now), now, true
			}
			if t.settle(a, now); sent && a.Alert.Key != "" && !fault.Planted(fault.EndAfterStart) {
				used[a.Alert.Key]++
			}
		}
	}
	for _, out := range rounds {
		slices.SortStableFunc(out, func(a, b outgoing) int { return slices.Index(events, a.event) - slices.Index(events, b.event) })
		for _, o := range out { // a root cause may have become more severe
			slices.SortStableFunc(o.alerts, func(a, b Alert) int { return compareAlerts(&a, &b) })
		}
	}
	return slices.Concat(rounds...)
}

// upTo returns the earlier occurrences of an alert, whatever their groups, followed by it.
func (t *tracker) upTo(a *tracked) []*tracked {
	var list []*tracked
	for _, other := range t.byKey[a.Alert.Key] {
		if other.Closed && other != a && (!a.Closed || other.Serial < a.Serial) {
			list = append(list, other)
		}
	}
	slices.SortFunc(list, func(a, b *tracked) int { return cmp.Compare(a.Serial, b.Serial) })
	return append(list, a)
}

// report adds one event of an alert to the notifications of its channels.
func (t *tracker) report(out []outgoing, a *tracked, event string, now time.Time) []outgoing {
	shown, channels := t.record(a, event, now)
	if a.Chain == "" && now.Sub(a.Alert.Since) > rememberClosed { // it may have been sent, withdrawn and forgotten
		a.Chain = now.Truncate(rememberClosed).UTC().String()
	}
	a.Chain = idOf(a.Chain, a.Alert.ID, event, t.route.version)
	fallback := t.route.fallback
	if slices.Contains(channels, fallback) {
		fallback = "" // it gets this event anyway
	}
	for _, channel := range channels {
		at := slices.IndexFunc(out, func(o outgoing) bool { return o.channel == channel && o.event == event && o.fallback == fallback })
		if at < 0 {
			at, out = len(out), append(out, outgoing{channel: channel, fallback: fallback, event: event})
		}
		out[at].id, out[at].alerts = idOf(out[at].id, channel, a.Chain), append(out[at].alerts, shown)
	}
	return out
}

// idOf derives an ID from its parts.
func idOf(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:20])
}
