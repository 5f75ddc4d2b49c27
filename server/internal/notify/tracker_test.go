package notify

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// story drives one tracker in fake time.
type story struct {
	*testing.T
	*tracker
	now    time.Time
	stored map[string][]byte
	alerts map[string]*observed
}

func newStory(t *testing.T, pairs ...string) *story {
	t.Helper()
	r, err := newRoute("/routes/r", settingsWith(t, KindRoute, append([]string{"channel=ops", "timezone=UTC"}, pairs...)...))
	if err != nil {
		t.Fatal(err)
	}
	return &story{T: t, tracker: newTracker(r), now: noon, stored: map[string][]byte{}, alerts: map[string]*observed{}}
}

// set changes an alert, which starts as an active warning about /devices/ID.
func (s *story) set(id string, changes ...func(*observed)) {
	o := s.alerts[id]
	if o == nil {
		o = &observed{path: model.MustPath("/devices/" + id), definition: model.MustPath("/alerts/hot"), severity: model.SeverityWarning}
		o.Alert = Alert{ID: id, Path: o.path.String(), Definition: "/alerts/hot", Node: "berlin", Severity: "warning", Active: true}
		s.alerts[id] = o
	}
	for _, change := range changes {
		change(o)
	}
	s.observe(o, false, s.now)
}

func cleared(o *observed)      { o.Active = false }
func closed(o *observed)       { o.closed = true }
func acknowledged(o *observed) { o.AcknowledgedBy = "alice@hq" }
func silenced(o *observed)     { o.silenced = true }
func audible(o *observed)      { o.silenced = false }

// expect lets time pass and compares what is sent, as "SECONDS CHANNEL EVENT IDS".
func (s *story) expect(d time.Duration, want ...string) {
	s.Helper()
	var got []string
	for began := s.now; s.now.Sub(began) < d; {
		s.now = s.now.Add(time.Second)
		s.scan(s.now)
		out, _ := s.flush(s.now)
		for _, o := range out {
			var ids []string
			for _, a := range o.alerts {
				ids = append(ids, a.ID)
			}
			got = append(got, fmt.Sprintf("%.0f %s %s %s", s.now.Sub(began).Seconds(), o.channel, o.event, strings.Join(ids, ",")))
		}
	}
	if !slices.Equal(got, want) {
		s.Errorf("got %q, want %q", got, want)
	}
}

// restart keeps only what the tracker has asked to store.
func (s *story) restart(open ...string) {
	s.Helper()
	for id := range s.dirty {
		if delete(s.stored, id); s.tracker.stored(id) != nil {
			s.stored[id] = marshal(s.tracker.stored(id))
		}
	}
	s.tracker = newTracker(s.route)
	for _, record := range s.stored {
		a := &tracked{}
		if err := json.Unmarshal(record, a); err != nil {
			s.Fatal(err)
		}
		s.put(a)
	}
	for _, id := range open {
		s.set(id)
	}
	s.closeMissing(func(id string) bool { return slices.Contains(open, id) }, func(a *Alert) bool { return a.Node != "hq" })
}

func TestGrouping(t *testing.T) {
	s := newStory(t, "group_wait=3s", "group_interval=20s")
	s.set("a")
	s.expect(2 * time.Second)
	s.set("b", func(o *observed) { o.Severity = "critical" })
	s.set("x", func(o *observed) { o.Definition = "/alerts/other" })
	s.expect(5*time.Second, "1 ops raised b,a", "3 ops raised x")
	s.set("c")
	s.set("a", acknowledged, cleared, closed)
	s.expect(time.Minute, "16 ops raised c", "16 ops acknowledged a", "16 ops resolved a")
	if s.tracker.alerts["a"] != nil || len(s.groups) != 0 {
		t.Errorf("a closed alert or an idle group is kept: %v, %v", s.tracker.alerts, s.groups)
	}
}

func TestShortAlertIsReportedWhole(t *testing.T) {
	s := newStory(t)
	s.set("a", cleared, closed)
	s.restart() // before anything was sent
	s.expect(time.Minute, "2 ops raised a", "2 ops resolved a")
}

func TestMatching(t *testing.T) {
	s := newStory(t, "severity=warning", "paths=/devices/a,/devices/b,/devices/c", "definitions=/**/hot")
	s.set("a")
	s.set("b", func(o *observed) { o.severity = model.SeverityNotice })
	s.set("c", func(o *observed) { o.definition = model.MustPath("/alerts/cold") })
	s.set("d")
	s.expect(time.Minute, "1 ops raised a")
}

func TestRemindersAndEscalation(t *testing.T) {
	s := newStory(t, "group_wait=0s", "group_interval=0s", "repeat=100s", "escalate=60s oncall, 150s boss")
	s.set("a")
	s.expect(70*time.Second, "1 ops raised a", "61 oncall escalated a")
	s.restart("a")
	s.expect(50*time.Second, "31 ops reminder a", "31 oncall reminder a")
	s.set("a", acknowledged)
	s.expect(time.Hour, "1 ops acknowledged a", "1 oncall acknowledged a")
	s.set("a", func(o *observed) { o.AcknowledgedBy = "" })
	s.expect(time.Second, "1 boss escalated a", "1 ops reminder a", "1 oncall reminder a", "1 boss reminder a")
	s.set("a", cleared)
	s.expect(time.Hour, "1 ops resolved a", "1 oncall resolved a", "1 boss resolved a")
	s.restart("a") // still open, because nobody has acknowledged it
	s.expect(time.Hour)
}

func TestSilence(t *testing.T) {
	s := newStory(t, "repeat=100s")
	s.set("told")
	s.set("later", silenced)
	s.set("over", silenced)
	s.set("handled", silenced, acknowledged)
	s.set("caught")
	s.set("caught", silenced) // its root cause is found during group_wait
	s.expect(5*time.Second, "1 ops raised told")
	s.set("told", silenced)
	s.set("over", cleared)
	s.expect(time.Hour)
	for _, id := range []string{"told", "later", "over", "handled"} {
		s.set(id, audible)
	}
	s.expect(time.Minute, "1 ops raised later", "1 ops reminder told")
}

func TestAlertsThatVanish(t *testing.T) {
	s := newStory(t)
	s.set("own", func(o *observed) { o.Node = "hq" })
	s.set("remote")
	s.expect(5*time.Second, "1 ops raised own,remote")
	s.restart()
	s.expect(time.Minute, "2 ops withdrawn own") // nothing says that it has recovered
	s.closeMissing(func(string) bool { return false }, func(*Alert) bool { return false })
	s.expect(time.Minute, "2 ops withdrawn remote")
}

func TestNewRouteAdoptsOnlyWhatNeedsAttention(t *testing.T) {
	s := newStory(t)
	s.set("a")
	s.set("b", cleared)
	s.set("c", acknowledged)
	s.tracker = newTracker(s.route)
	for _, o := range s.alerts {
		s.observe(o, true, s.now)
	}
	s.expect(time.Minute, "1 ops raised a")
	s.restart("a", "b", "c")
	s.expect(time.Minute)
}

func TestSchedule(t *testing.T) {
	s := newStory(t, "schedule=mon 12:01-12:02")
	s.set("a")
	s.set("b", cleared)
	s.expect(3*time.Minute, "61 ops raised a")
	s.set("a", cleared)
	s.expect(time.Minute, "1 ops resolved a")

	week, err := parseSchedule("Mon-Tue, thursday 8:00-18:00; fri-sat 22:00-06:00", "Europe/Berlin")
	if err != nil {
		t.Fatal(err)
	}
	for at, want := range map[string]bool{
		"2026-01-05T06:59:00Z": false, "2026-01-05T07:00:00Z": true, "2026-01-05T17:00:00Z": false, "2026-07-06T06:00:00Z": true, // Mondays
		"2026-01-07T12:00:00Z": false, "2026-01-08T12:00:00Z": true, "2026-01-09T03:00:00Z": false, "2026-01-11T04:59:00Z": true, "2026-01-11T22:00:00Z": false,
	} {
		if now, _ := time.Parse(time.RFC3339, at); week.covers(now) != want {
			t.Errorf("%s: want %v", at, want)
		}
	}
}

func TestFallbackChannelHearsOfTheEnd(t *testing.T) {
	s := newStory(t, "fallback=spare")
	s.set("a")
	s.expect(5*time.Second, "1 ops raised a")
	s.informed("spare", []Alert{{ID: "a"}})
	s.set("a", cleared)
	out, _ := s.flush(s.now.Add(time.Minute))
	if len(out) != 2 || out[1].channel != "spare" || out[0].fallback != "" {
		t.Errorf("it must get the end once: %+v", out)
	}
}

func TestRouteGoesOnAfterTheClockIsSetBack(t *testing.T) {
	s := newStory(t, "group_wait=0s", "group_interval=30s", "repeat=100s")
	s.now = noon.AddDate(1, 0, 0)
	s.set("a")
	s.expect(time.Second, "1 ops raised a")

	s.now = noon
	s.set("b")
	s.expect(time.Second, "1 ops raised b")
	s.expect(110*time.Second, "100 ops reminder a,b")
}
