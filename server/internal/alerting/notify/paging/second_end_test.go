package paging

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func (s *story) shopDown(id string) { s.deviceDown(id, "shop") }
func (s *story) jobFails(id string) { s.at(id, "job-failed", "sync") }

// cycle lets an alert come and go, numbered from first on, and returns all that is sent.
func (s *story) cycle(raise func(*story, string), first, last int, down, up time.Duration) (got []string) {
	for i := first; i <= last; i++ {
		id := fmt.Sprint("o", i)
		raise(s, id)
		got = append(got, s.run(down)...)
		s.end(id)
		s.set(id, closed)
		got = append(got, s.run(up)...)
	}
	return got
}

func TestSlowFlappingIsFourMails(t *testing.T) {
	t.Parallel()
	for _, c := range []struct {
		raise    func(*story, string)
		down, up time.Duration
	}{
		{(*story).shopDown, 30 * time.Second, 150 * time.Second},
		{(*story).shopDown, 2 * time.Minute, 2 * time.Minute},
		{(*story).jobFails, time.Minute, time.Minute},
	} {
		s := newStory(t, "channel=mail")
		got := s.cycle(c.raise, 1, 7, c.down, c.up)
		if want := []string{"1 mail raised o1", "1 mail resolved o1", "1 mail raised o2"}; !slices.Equal(got, want) {
			t.Errorf("%s down and %s up: got %q", c.down, c.up, got)
		}
		s.expect(time.Hour, fmt.Sprintf("%.0f mail digest o7:resolved", (311*time.Second-c.up).Seconds()))
	}
}

func TestSecondEndIsSentAloneIfNoThirdFollows(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=hook,mail")
	s.cycle((*story).shopDown, 1, 1, 30*time.Second, time.Minute)
	s.deviceDown("other", "other")
	s.run(time.Minute)
	s.shopDown("o2")
	s.run(30 * time.Second)
	s.end("o2")
	s.expect(time.Minute, "1 hook resolved o2")
	s.restart("o2", "other")
	if g, _ := s.GatheringOf("o2"); g.Reason != ReasonRecurring {
		t.Errorf("got %+v", g)
	}
	s.expect(4*time.Minute, "181 mail resolved o2")
	s.end("other")
	s.expect(time.Hour, "1 hook resolved other", "1 mail resolved other")
}

func TestEndOfALongSecondOutageDoesNotWait(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.cycle((*story).shopDown, 1, 1, 30*time.Second, time.Minute)
	if got := s.cycle((*story).shopDown, 2, 2, 9*time.Minute, time.Hour); !slices.Contains(got, "1 mail resolved o2") {
		t.Errorf("got %q", got)
	}
}

func TestSecondEndsShareAMessage(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	for _, round := range []string{"1", "2"} {
		s.run(time.Minute)
		s.at("a"+round, "hot", "a")
		s.at("b"+round, "hot", "b")
		s.run(time.Minute)
		s.end("a" + round)
		s.end("b" + round)
	}
	s.expect(time.Hour, "241 mail resolved a2,b2")
}

func TestThirdOccurrenceIsSentIfItIsNews(t *testing.T) {
	t.Parallel()
	same := func(*Observation) {}
	for name, c := range map[string]struct{ second, third func(*Observation) }{
		"acknowledged": {acknowledged, same}, "worse": {same, critical}, "critical": {critical, critical},
	} {
		s := newStory(t, "channel=mail")
		s.cycle((*story).jobFails, 1, 1, time.Minute, time.Minute)
		s.jobFails("o2")
		s.run(30 * time.Second)
		s.set("o2", c.second)
		s.run(30 * time.Second)
		s.end("o2")
		s.run(time.Minute)
		s.at("o3", "job-failed", "sync", c.third)
		if got := s.run(time.Second); !slices.Equal(got, []string{"1 mail raised o3:flapping"}) {
			t.Errorf("%s: got %q", name, got)
		}
	}
}

func TestSlowFlappingEscalatesAndIsRepeated(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=270s boss", "repeat=10m")
	got := s.cycle((*story).jobFails, 1, 7, time.Minute, time.Minute)
	if want := []string{"32 boss escalated o3:flapping", "1 mail raised o7:flapping"}; len(got) < 5 || !slices.Equal(got[3:5], want) {
		t.Errorf("got %q", got)
	}
}

func TestDeviceThatSettlesNamesNoOther(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.cycle((*story).shopDown, 1, 4, 30*time.Second, 30*time.Second)
	s.deviceDown("other", "other")
	s.expect(10*time.Minute, "1 mail raised other", "281 mail digest o4:resolved")
	s.end("other")
	s.expect(time.Hour, "1 mail resolved other")
}

func TestRebootOfARouterWithTwoOutagesIsTwoMails(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	got := s.cycle(func(s *story, id string) {
		s.deviceDown(id, "router")
		s.set(id, func(o *Observation) { o.Alert.Affected = 8 })
	}, 1, 2, 20*time.Second, 20*time.Second)
	s.at("boot", "checks", "router", reboot)
	if got = append(got, s.run(time.Hour)...); len(got) != 2 {
		t.Errorf("got %q", got)
	}
}

func TestRestartForgetsNoOccurrence(t *testing.T) {
	t.Parallel()
	for _, open := range [][]string{nil, {"o1"}} {
		s := newStory(t, "channel=mail")
		s.shopDown("o1")
		s.run(30 * time.Second)
		if open != nil {
			s.restart(open...)
		}
		s.end("o1")
		s.set("o1", closed)
		s.run(30 * time.Second)
		if open == nil {
			s.restart()
		}
		s.cycle((*story).shopDown, 2, 5, 30*time.Second, 30*time.Second)
		if f := s.flaps[s.alerts["o1"].Alert.Key]; f.Drops != 5 || !f.Since.Equal(noon.Add(time.Second)) {
			t.Errorf("with %q open, it has counted %d since %s", open, f.Drops, f.Since)
		}
	}
}
