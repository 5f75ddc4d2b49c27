package paging

import (
	"cmp"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// summaries returns the messages of the outages that are due, and forgets those that are long over.
func (t *Tracker) summaries(now time.Time) (out []Message) {
	maps.DeleteFunc(t.returned, func(_ string, back occurrence) bool { return now.Sub(back.at).Abs() > startupPeriod })
	for _, id := range slices.Sorted(maps.Keys(t.outages)) {
		o := t.outages[id]
		o.Due = UnlessAhead(o.Due, now.Add(t.longestWait(o)))
		o.Starting = UnlessAhead(o.Starting, now.Add(startupPeriod))
		o.Expires = UnlessAhead(o.Expires, now.Add(aftermath))

		switch {
		case o.gathering() && (!now.Before(o.Due) || !t.gathers()):
			out = append(out, t.summarize(o, now)...)
		case !o.gathering() && now.After(o.Expires):
			delete(t.outages, id)
			t.markOutageDirty(o)
		}
	}
	return out
}

// summarize ends an outage's gathering, and returns a message for each channel that has missed something.
func (t *Tracker) summarize(o *outage, now time.Time) (out []Message) {
	var notes []*note
	var channels []string
	for _, key := range slices.Sorted(maps.Keys(t.notes)) {
		if n := t.notes[key]; n.Outage == o.ID && !t.dropIfHeld(n) {
			notes = append(notes, n)
			channels = include(channels, n.Channels...)
		}
	}

	fallback := t.policy.Fallback
	if latestFor(channels, fallback) != "" {
		fallback = "" // it gets a summary of its own
	}
	for _, channel := range oncePerUser(channels) {
		m := t.summaryFor(channel, o, notes)
		m.Fallback = fallback
		t.noteUnknownShown(m.Alerts)
		out = append(out, m)
	}

	for _, n := range notes {
		if e := t.entries[n.Alert.ID]; e != nil && n.Withheld { // escalation counts from the first message
			e.Sent.First = now
			e.Sent.Last = now
			t.markDirty(e)
		}
		t.dropNote(n)
	}
	o.Back = nil
	o.Passed = 0
	o.Due = time.Time{}
	t.markOutageDirty(o)
	return out
}

// noteUnknownShown records which alerts a summary shows as unknown, so that a message follows when
// their input is back.
func (t *Tracker) noteUnknownShown(alerts []message.Alert) {
	for i := range alerts {
		if e := t.entries[alerts[i].ID]; e != nil && alerts[i].Unknown && e.Sent.Input == InputKnown {
			e.Sent.Input = InputMixed
			t.markDirty(e)
		}
	}
}

// dropIfHeld drops the note about an active alert that has since been shelved, put in maintenance
// or unmatched by its route. A reminder is sent when that hold ends.
func (t *Tracker) dropIfHeld(n *note) bool {
	e := t.entries[n.Alert.ID]
	held := e != nil && e.live() && e.held()
	asksToAttend := !n.Alert.Restart && !n.Alert.Settled
	if !held || !asksToAttend {
		return false
	}

	if n.Heard == 0 { // they do not know it, so they need not hear of its end
		e.Sent.Channels = slices.DeleteFunc(slices.Clone(e.Sent.Channels), func(channel string) bool { return slices.Contains(n.Channels, channel) })
		t.markDirty(e)
	}
	t.dropNote(n)
	return true
}

// summaryFor is one channel's message: what it has missed, and what else is still active.
func (t *Tracker) summaryFor(channel string, o *outage, notes []*note) Message {
	m := Message{Channel: channel, Event: message.EventDigest, Summary: &message.Summary{Back: t.returns(o)}}
	listed := map[string]bool{}
	for _, n := range notes {
		if reaches(n.Channels, channel) {
			m.ID = DeriveID(m.ID, channel, n.Chain)
			m.Alerts = append(m.Alerts, t.latest(n))
			listed[n.Alert.Series()] = true
		}
	}
	missed := len(m.Alerts)

	for _, e := range t.entries {
		if e.outstandingOn(channel) && !listed[e.Alert.Series()] && o.mentions(e) {
			m.Alerts = append(m.Alerts, t.stillActive(e))
		}
	}
	slices.SortFunc(m.Alerts, func(a, b message.Alert) int { return message.CompareInSummary(&a, &b) })

	if len(m.Alerts) == missed && isOrdinary(&m) {
		m.Event = m.Alerts[0].Event
		m.Summary = nil
		for i := range m.Alerts {
			m.Alerts[i].Event = ""
		}
	}
	return m
}

// stillActive is an alert that people know of, as a summary shows it.
func (t *Tracker) stillActive(e *Entry) message.Alert {
	shown := e.shown()
	shown.Event = e.presentEvent()
	t.flaps[e.Alert.Series()].mark(&shown)
	return shown
}

// withEarlierFailures makes a summary of a message to people about devices that have failed, if they make
// an outage together with those just before. Its title then counts them all. No further summary may follow.
func (t *Tracker) withEarlierFailures(m Message) Message {
	first := t.entries[m.Alerts[0].ID]
	if m.Event != message.EventRaised || first == nil || !t.reachesPeople(m.Channel) {
		return m
	}

	listed := map[string]bool{}
	for i := range m.Alerts {
		listed[m.Alerts[i].ID] = true
	}
	var earlier []message.Alert
	fresh := 0
	for _, f := range t.failures[first.Site] {
		switch {
		case listed[f.Alert.ID]:
			fresh++
		case f.outstandingOn(m.Channel) && t.notes[f.Alert.Series()] == nil:
			earlier = append(earlier, t.stillActive(f.Entry))
		}
	}
	if fresh < massOutage-1 || len(earlier) == 0 {
		return m
	}

	for i := range m.Alerts {
		m.Alerts[i].Event = m.Event
	}
	t.noteUnknownShown(earlier)
	m.Event = message.EventDigest
	m.Summary = &message.Summary{}
	m.Alerts = append(m.Alerts, earlier...)
	return m
}

// outstandingOn reports whether a channel was sent an alert that is still active, and not held back.
func (e *Entry) outstandingOn(channel string) bool {
	outstanding := e.live() && !e.held() && !e.Sent.Folded
	return outstanding && reaches(e.Sent.Channels, channel)
}

// mentions reports whether an outage's summary lists an alert that is still active. The summary of
// a device outage also lists the devices that have failed with them, and a power cut at their site.
func (o *outage) mentions(e *Entry) bool {
	failedWithThem := e.isDeviceCause() && e.Alert.Since.Sub(o.Since).Abs() <= sameCauseWithin
	isOfPower := strings.HasPrefix(e.Alert.Labels["check"], "ups-") && e.Alert.Since.Sub(o.Since).Abs() <= powerCutWithin
	return o.ofDevicesAt(e.Site) && (failedWithThem || isOfPower) || o.covers(e)
}

// isOrdinary reports whether a summary says no more than a message with one event would.
func isOrdinary(m *Message) bool {
	for i := range m.Alerts {
		a := &m.Alerts[i]
		hasRemark := a.Missed || a.Restart || a.Occurrences > 1
		if hasRemark || a.Event != m.Alerts[0].Event {
			return false
		}
	}
	return len(m.Alerts) == 1 || len(m.Summary.Back) == 0
}

// latest is a note's alert as a summary shows it.
func (t *Tracker) latest(n *note) message.Alert {
	shown := n.Alert
	if e := t.entries[shown.ID]; e != nil && e.live() && shown.Active {
		shown.Message = e.Alert.Message
		shown.Current = e.Alert.Current
		shown.Affected = e.Alert.Affected
	}
	shown.Missed = n.Heard == 0 && message.IsEnd(shown.Event)
	return shown
}

// returns lists the root causes that have come back or have settled, links first, then the longest out.
func (t *Tracker) returns(o *outage) (all []message.Return) {
	for key, r := range o.Back {
		if n := t.notes[key]; n != nil && n.Alert.Event == message.EventWithdrawn {
			continue
		}

		live := t.liveOccurrence(key)
		down := live != nil
		reportedDown := down && live.Told() && !live.held()
		switch {
		// It is still as it was noted.
		case down == r.Down:
			all = append(all, r)

		// It came back, and has failed again without flapping.
		case reportedDown && r.Drops == 0:
			r.Down = true
			r.Again = cmp.Or(live.Began, live.Alert.Start())
			all = append(all, r)
		}
	}

	if slices.ContainsFunc(all, func(r message.Return) bool { return r.Link }) {
		all = slices.DeleteFunc(all, func(r message.Return) bool { return !r.Link }) // its devices are in the lists
	}
	slices.SortFunc(all, func(a, b message.Return) int { return cmp.Or(a.Since.Compare(b.Since), cmp.Compare(a.Name, b.Name)) })
	return all
}

// liveOccurrence returns the entry of an alert that is active, or nil.
func (t *Tracker) liveOccurrence(key string) *Entry {
	for _, e := range t.byKey[key] {
		if e.Alert.Active && !e.Closed {
			return e
		}
	}
	return nil
}

// presentEvent returns the event that describes the current state of an alert that was sent.
func (e *Entry) presentEvent() string {
	switch {
	case !e.Alert.Active:
		return message.EventResolved
	case e.Closed:
		return message.EventWithdrawn
	case e.acknowledged():
		return message.EventAcknowledged
	case e.shown().Unknown:
		return message.EventUnknown
	}
	return message.EventKnown
}
