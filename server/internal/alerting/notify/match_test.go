package notify

import (
	"strings"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/paging"
)

// matcher offers alerts to one route.
type matcher struct {
	*testing.T
	activeRoute
	now time.Time
}

func newMatcher(t *testing.T, pairs ...string) *matcher {
	t.Helper()
	r, err := newRoute("/routes/r", settingsWith(t, KindRoute, append([]string{"channel=ops"}, pairs...)...))
	if err != nil {
		t.Fatal(err)
	}
	tracker := paging.NewTracker(&r.Policy)
	tracker.IsPager = func(string) bool { return false }
	return &matcher{T: t, activeRoute: activeRoute{route: r, tracker: tracker}, now: noon}
}

// set offers an active warning about /devices/ID.
func (m *matcher) set(id string, changes ...func(*observed)) {
	o := &observed{path: model.MustPath("/devices/" + id), severity: model.SeverityWarning, visibility: func(*route) visibility { return alertVisible }}
	o.definition = model.MustPath("/alerts/hot")
	o.Alert = Alert{ID: id, Severity: "warning", Active: true}
	for _, change := range changes {
		change(o)
	}
	m.offer(o, false, m.now)
}

func (m *matcher) expect(d time.Duration, want string) {
	m.Helper()
	m.now = m.now.Add(d)
	out, _ := m.tracker.Flush(m.now)
	var got []string
	for _, sent := range out {
		got = append(got, sent.Event)
		for _, a := range sent.Alerts {
			got = append(got, a.ID)
		}
	}
	if strings.Join(got, " ") != want {
		m.Errorf("got %q, want %q", got, want)
	}
}

func TestMatching(t *testing.T) {
	m := newMatcher(t, "severity=warning", "paths=/devices/a,/devices/b,/devices/c", "definitions=/**/hot")
	m.set("a")
	m.set("b", func(o *observed) { o.severity = model.SeverityNotice })
	m.set("c", func(o *observed) { o.definition = model.MustPath("/alerts/cold") })
	m.set("d")
	m.expect(time.Minute, "raised a")
}

func TestRoutesSelectAndGroupByTags(t *testing.T) {
	tagged := func(env, team string) func(*observed) {
		return func(o *observed) { o.Alert.Tags = map[string]string{"env": env, "team": team} }
	}
	m := newMatcher(t, "tags=env=prod", "group_by=tags.team")
	m.set("a", tagged("prod", "water"))
	m.set("b", tagged("prod", "water"))
	m.set("c", tagged("test", "water"))
	m.set("d")
	m.expect(time.Second, "raised a b")
	m.set("e", tagged("prod", "power")) // another group, which need not wait for group_interval
	m.expect(time.Second, "raised e")
	m.set("a", func(o *observed) { o.Alert.Active = false }) // its device was removed, and its tags with it
	m.expect(time.Minute, "resolved a")
}

func TestRouteKeepsItsSchedule(t *testing.T) {
	m := newMatcher(t, "schedule=mon 12:01-12:02", "timezone=UTC")
	m.set("a")
	m.expect(time.Minute, "")
	m.tracker.Scan(m.now)
	m.expect(time.Second, "raised a")
}

func TestSchedule(t *testing.T) {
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
