package paging

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

var noon = time.Date(2026, 1, 5, 12, 0, 0, 0, time.UTC)

// story drives one tracker in virtual time.
type story struct {
	*testing.T
	*Tracker
	now               time.Time
	stored, summaries map[string][]byte
	alerts            map[string]*Observation
}

// newPolicy has a route's defaults and the channel ops. Pairs are written like a route's settings.
func newPolicy(t testing.TB, pairs ...string) *Policy {
	t.Helper()
	p := &Policy{
		Channels: []string{"ops"}, OnDuty: func(time.Time) bool { return true }, SendAcknowledged: true, SendResolved: true,
		GroupBy: []string{"definition"}, GroupWait: time.Second, GroupInterval: 5 * time.Second, Repeat: 4 * time.Hour, UnknownAfter: time.Minute,
		Gather: 2 * time.Minute,
	}
	duration := func(text string) time.Duration {
		d, err := time.ParseDuration(text)
		if err != nil {
			t.Fatal(err)
		}
		return d
	}
	durations := map[string]*time.Duration{"group_wait": &p.GroupWait, "group_interval": &p.GroupInterval, "repeat": &p.Repeat, "unknown_after": &p.UnknownAfter, "gather": &p.Gather}

	for _, pair := range pairs {
		switch name, text, _ := strings.Cut(pair, "="); name {
		case "channel":
			p.Channels = strings.Split(text, ",")
		case "group_by":
			p.GroupBy = []string{text}
		case "fallback":
			p.Fallback = text
		case "escalate":
			for step := range strings.SplitSeq(text, ", ") {
				after, channel, _ := strings.Cut(step, " ")
				p.Steps = append(p.Steps, Step{duration(after), channel})
			}
		default:
			*durations[name] = duration(text)
		}
	}
	return p
}

// trackerOf takes the channels mail and boss to be read by people.
func trackerOf(p *Policy) *Tracker {
	t := NewTracker(p)
	t.ReachesPeople = func(channel string) bool { return channel == "mail" || channel == "boss" }
	t.IsPager = func(channel string) bool { return channel == "pager" }
	return t
}

func newStory(t *testing.T, pairs ...string) *story {
	t.Helper()
	return &story{T: t, Tracker: trackerOf(newPolicy(t, pairs...)), now: noon, stored: map[string][]byte{}, summaries: map[string][]byte{}, alerts: map[string]*Observation{}}
}

// set changes an alert, which starts as an active warning about /devices/ID.
func (s *story) set(id string, changes ...func(*Observation)) {
	o := s.alerts[id]
	if o == nil {
		o = &Observation{}
		o.Alert = message.Alert{ID: id, Path: "/devices/" + id, Definition: "/alerts/hot", Node: "berlin", Severity: "warning", Active: true}
		s.alerts[id] = o
	}
	for _, change := range changes {
		change(o)
	}
	s.Observe(*o, s.now)
}

func cleared(o *Observation)      { o.Alert.Active = false }
func closed(o *Observation)       { o.Closed = true }
func acknowledged(o *Observation) { o.Alert.AcknowledgedBy = "alice@hq" }
func silenced(o *Observation)     { o.Silenced = ReasonShelved }
func audible(o *Observation)      { o.Silenced = "" }

// expect lets time pass and compares what is sent, as "SECONDS CHANNEL EVENT IDS".
func (s *story) expect(d time.Duration, want ...string) {
	s.Helper()
	if got := s.run(d); !slices.Equal(got, want) {
		s.Errorf("got %q, want %q", got, want)
	}
}

func (s *story) run(d time.Duration) (got []string) {
	for began := s.now; s.now.Sub(began) < d; {
		s.now = s.now.Add(time.Second)
		s.Scan(s.now)
		out, _ := s.Flush(s.now)
		for _, text := range describe(out) {
			got = append(got, fmt.Sprintf("%.0f %s", s.now.Sub(began).Seconds(), text))
		}
	}
	return got
}

func describe(out []Message) (all []string) {
	for _, m := range out {
		var ids []string
		for _, a := range m.Alerts {
			ids = append(ids, a.ID+marksOf(a))
		}
		all = append(all, m.Channel+" "+m.Event+" "+strings.Join(ids, ","))
	}
	return all
}

func marksOf(a message.Alert) string {
	switch {
	case a.Restart:
		return ":restart"
	case a.Missed:
		return ":missed"
	case a.Event != "":
		return ":" + a.Event
	case a.Flapping:
		return ":flapping"
	}
	return ""
}

// restart keeps only what the tracker has asked to store.
func (s *story) restart(open ...string) {
	s.Helper()
	for id, record := range s.Changes() {
		if s.stored[id] = record; record == nil {
			delete(s.stored, id)
		}
	}
	for name, record := range s.GatheredChanges() {
		if s.summaries[name] = record; record == nil {
			delete(s.summaries, name)
		}
	}
	s.Tracker = trackerOf(s.policy)
	for _, record := range s.summaries {
		if err := s.RestoreGathered(record); err != nil {
			s.Fatal(err)
		}
	}
	for _, record := range s.stored {
		if err := s.Restore(record); err != nil {
			s.Fatal(err)
		}
	}
	for _, id := range open {
		s.set(id)
	}
	s.CloseMissing(func(id string) bool { return slices.Contains(open, id) }, func(a *message.Alert) bool { return a.Node != "hq" })
}
