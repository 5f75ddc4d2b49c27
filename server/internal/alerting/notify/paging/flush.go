package paging

import (
	"cmp"
	"crypto/sha256"
	"encoding/base32"
	"maps"
	"slices"
	"strings"
	"time"

	"banyan/internal/fault"
	"banyan/server/internal/alerting/notify/message"
	"banyan/store"
)

// Message is what a tracker wants sent.
type Message struct {
	ID       string // the same if another leader makes this message again
	Channel  string // a Recipient
	Fallback string
	Event    string
	Alerts   []message.Alert  // most severe first
	Summary  *message.Summary // set in the digest that sums up an outage
}

// group collects entries that have something to report, until it is due.
type group struct {
	key     string
	waiting map[string]*Entry
	due     time.Time
	last    time.Time
}

// addToGroup puts an entry into its group.
func (t *Tracker) addToGroup(e *Entry, now time.Time) {
	key := t.groupOf(e)
	g := t.groups[key]
	if g == nil {
		g = &group{key: key, waiting: map[string]*Entry{}}
		t.groups[key] = g
	}

	if len(g.waiting) == 0 {
		g.due = now.Add(t.waitOf(g))
		if earliest := g.last.Add(t.policy.GroupInterval); earliest.After(g.due) {
			g.due = earliest
		}
	}
	g.waiting[e.Alert.ID] = e
}

// Flush returns the messages of the groups that are due, and when the next group is.
func (t *Tracker) Flush(now time.Time) (out []Message, next time.Time) {
	var due []*group
	for key, g := range t.groups {
		if setBack := g.due.Sub(now) > t.waitOf(g)+t.policy.GroupInterval+store.ClockStep; setBack {
			g.due = now
			g.last = time.Time{}
		}
		switch {
		case len(g.waiting) == 0:
			if now.Sub(g.last) >= t.policy.GroupInterval {
				delete(t.groups, key)
			}
		case !now.Before(g.due):
			due = append(due, g)
		case next.IsZero() || g.due.Before(next):
			next = g.due
		}
	}

	if len(due) > 0 {
		t.updateCauseSeverities()
	}
	slices.SortFunc(due, func(a, b *group) int { return cmp.Or(a.due.Compare(b.due), cmp.Compare(a.key, b.key)) })
	for _, g := range due {
		out = append(out, t.flushGroup(g, t.situation(now))...)
	}
	out = append(out, t.summaries(now)...)
	return append(out, t.combined(t.situation(now))...), next
}

// flushGroup reports every transition of the waiting alerts, so one that was raised and has cleared
// meanwhile is in two messages. Each further occurrence of an alert goes into a later round, so
// that the last message about it is about its latest occurrence.
func (t *Tracker) flushGroup(g *group, s Situation) []Message {
	waiting := slices.SortedFunc(maps.Values(g.waiting), func(a, b *Entry) int { return message.Compare(&a.Alert, &b.Alert) })
	clear(g.waiting)

	var rounds []round
	used := map[string]int{} // rounds, by the alert's key
	for _, latest := range waiting {
		for _, e := range t.withEarlier(latest) {
			key := e.Alert.Key
			if used[key] == len(rounds) {
				rounds = append(rounds, nil)
			}
			if !t.reportAll(&rounds[used[key]], e, s) {
				continue
			}

			g.last = s.Now
			if key != "" && !fault.Planted(fault.EndAfterStart) {
				used[key]++
			}
		}
	}

	var out []Message
	for _, r := range rounds {
		for _, m := range r.sorted() {
			out = append(out, t.withEarlierFailures(m))
		}
	}
	return out
}

// withEarlier returns the earlier occurrences of an alert, whatever their groups, followed by it.
func (t *Tracker) withEarlier(e *Entry) []*Entry {
	var list []*Entry
	for _, other := range t.byKey[e.Alert.Key] {
		earlier := !e.Closed || other.Serial < e.Serial
		if other.Closed && other != e && earlier {
			list = append(list, other)
		}
	}
	slices.SortFunc(list, func(a, b *Entry) int { return cmp.Compare(a.Serial, b.Serial) })
	return append(list, e)
}

// reportAll adds all that is due about an entry to a round, and reports whether there was anything.
func (t *Tracker) reportAll(r *round, e *Entry, s Situation) (sent bool) {
	t.updateHiding(e, s.Now)
	t.watchInput(e, s.Now)
	s.Severity = t.severityOf(e)
	for {
		d := t.decide(e, s)
		if d.Event == "" {
			t.settle(e, d.Reason, s.Now)
			return sent
		}
		t.report(r, e, d, s)
		sent = true
	}
}

// report adds one event of an alert to the messages of its channels.
func (t *Tracker) report(r *round, e *Entry, d Decision, s Situation) {
	event, gatherAs := d.Event, d.Event
	informed := e.Sent.Channels

	var shown message.Alert
	var channels []string
	if d.Reason == ReasonHandover {
		shown, channels = e.recordHandover(s)
		gatherAs = message.EventEscalated // which waits for no summary
	} else {
		shown, channels = e.record(event, s)
	}
	t.markDirty(e)
	if event == message.EventEscalated {
		t.markEscalated(e, s)
	}

	if e.Sent.Chain == "" && s.Now.Sub(e.Alert.Since) > rememberClosed { // it may have been sent, withdrawn and forgotten
		e.Sent.Chain = s.Now.Truncate(rememberClosed).UTC().String()
	}
	e.Sent.Chain = DeriveID(e.Sent.Chain, e.Alert.ID, event, s.Version)

	intended := len(channels)
	channels = t.gather(e, gatherAs, &shown, channels, s)
	if event == message.EventRaised && shown.Was == "" && len(channels) < intended {
		t.reportGathered(e)
	}
	if message.AsksToAct(event) {
		channels = t.combine(e, d.Reason, channels, informed, s)
	}
	if event == message.EventResolved {
		channels = t.keepShared(shown, channels)
	}
	t.reportShared(r, e, d)

	fallback := s.Fallback
	if latestFor(channels, fallback) != "" {
		fallback = "" // it gets this event anyway
	}
	for _, channel := range oncePerUser(channels) {
		shown.Introduced = isNewUser(channel, informed)
		r.add(Message{Channel: channel, Fallback: fallback, Event: event}, shown, e.Sent.Chain)
	}
}

// round is a set of messages with at most one occurrence of each alert.
type round []Message

// add puts an alert into the round's message with m's channel, event and fallback, creating it if
// needed.
func (r *round) add(m Message, shown message.Alert, chain string) {
	at := slices.IndexFunc(*r, func(other Message) bool {
		return other.Channel == m.Channel && other.Event == m.Event && other.Fallback == m.Fallback
	})
	if at < 0 {
		at = len(*r)
		*r = append(*r, m)
	}

	into := &(*r)[at]
	into.ID = DeriveID(into.ID, m.Channel, chain)
	into.Alerts = append(into.Alerts, shown)
}

func (r round) sorted() []Message {
	slices.SortStableFunc(r, func(a, b Message) int {
		return slices.Index(message.Events, a.Event) - slices.Index(message.Events, b.Event)
	})
	for _, m := range r { // a root cause may have become more severe
		slices.SortStableFunc(m.Alerts, func(a, b message.Alert) int { return message.Compare(&a, &b) })
	}
	return r
}

// DeriveID returns an ID that depends only on its parts, so that a repeat has it too.
func DeriveID(parts ...string) string {
	sum := sha256.Sum256([]byte(strings.Join(parts, "\x00")))
	return strings.ToLower(base32.StdEncoding.EncodeToString(sum[:])[:20])
}
