package paging

import (
	"testing"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

func TestGrouping(t *testing.T) {
	s := newStory(t, "group_wait=3s", "group_interval=20s")
	s.set("a")
	s.expect(2 * time.Second)
	s.set("b", func(o *Observation) { o.Alert.Severity = "critical" })
	s.set("x", func(o *Observation) { o.Alert.Definition = "/alerts/other" })
	s.expect(5*time.Second, "1 ops raised b,a", "3 ops raised x")
	s.set("c")
	s.set("a", acknowledged, cleared, closed)
	s.expect(time.Minute, "16 ops raised c", "16 ops acknowledged a", "16 ops resolved a")
	if s.entries["a"] != nil || len(s.groups) != 0 {
		t.Errorf("a closed alert or an idle group is kept: %v, %v", s.entries, s.groups)
	}
}

func TestShortAlertIsReportedWhole(t *testing.T) {
	s := newStory(t)
	s.set("a", cleared, closed)
	s.restart() // before anything was sent
	s.expect(time.Minute, "2 ops raised a", "2 ops resolved a")
}

func TestRemindersAndEscalation(t *testing.T) {
	s := newStory(t, "group_wait=0s", "group_interval=0s", "repeat=100s", "escalate=60s oncall, 150s boss")
	s.set("a")
	s.expect(70*time.Second, "1 ops raised a", "61 oncall escalated a")
	s.restart("a")
	s.expect(50*time.Second, "31 ops reminder a", "31 oncall reminder a")
	s.set("a", acknowledged)
	s.expect(time.Hour, "1 ops acknowledged a", "1 oncall acknowledged a")
	s.set("a", func(o *Observation) { o.Alert.AcknowledgedBy = "" })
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
	s.set("own", func(o *Observation) { o.Alert.Node = "hq" })
	s.set("remote")
	s.expect(5*time.Second, "1 ops raised own,remote")
	s.restart()
	s.expect(time.Minute, "2 ops withdrawn own") // nothing says that it has recovered
	s.CloseMissing(func(string) bool { return false }, func(*message.Alert) bool { return false })
	s.expect(time.Minute, "2 ops withdrawn remote")
}

func TestNewRouteAdoptsOnlyWhatNeedsAttention(t *testing.T) {
	s := newStory(t)
	s.set("a")
	s.set("b", cleared)
	s.set("c", acknowledged)
	s.Tracker = NewTracker(s.policy)
	for _, o := range s.alerts {
		o.Adopted = true
		s.Observe(*o, s.now)
	}
	s.expect(time.Minute, "1 ops raised a")
	s.restart("a", "b", "c")
	s.expect(time.Minute)
}

func TestSchedule(t *testing.T) {
	s := newStory(t)
	s.policy.OnDuty = func(now time.Time) bool { return now.Minute() == 1 }
	s.set("a")
	s.set("b", cleared)
	s.expect(3*time.Minute, "61 ops raised a")
	s.set("a", cleared)
	s.expect(time.Minute, "1 ops resolved a")
}

func TestFallbackChannelHearsOfTheEnd(t *testing.T) {
	s := newStory(t, "fallback=spare")
	s.set("a")
	s.expect(5*time.Second, "1 ops raised a")
	s.Informed("spare", []message.Alert{{ID: "a"}})
	s.set("a", cleared)
	out, _ := s.Flush(s.now.Add(time.Minute))
	if len(out) != 2 || out[1].Channel != "spare" || out[0].Fallback != "" {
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
