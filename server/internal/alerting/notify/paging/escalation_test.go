package paging

import (
	"fmt"
	"slices"
	"testing"
	"time"
)

func TestStepThatReachesNobodyIsSkipped(t *testing.T) {
	t.Parallel()
	s := newStory(t, "escalate=10m deputy, 20m boss, 30m owner")
	var marks []string
	hook := func() {
		s.Unreached = func(to Recipient, _ string) bool { return to.Target == "ops" || to.Target == "boss" }
		s.Escalated = func(alert, target string) {
			marks = append(marks, fmt.Sprint(s.now.Sub(noon), " ", alert, " ", target))
		}
	}
	hook()
	s.set("a")
	s.set("b")
	s.expect(time.Minute, "1 ops raised a,b", "1 deputy escalated a,b")
	s.set("b", acknowledged)
	s.run(time.Minute)

	s.restart("a", "b")
	hook()
	s.expect(time.Hour, "1082 boss escalated a", "1082 owner escalated a")
	if want := []string{"10m1s a deputy", "20m2s a boss", "20m2s a owner"}; !slices.Equal(marks, want) {
		t.Errorf("marked as escalated: %q, want %q", marks, want)
	}
}

func TestStepThatReachesSomebodyIsAwaited(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=db,ops", "escalate=10m boss")
	s.Unreached = func(to Recipient, _ string) bool { return to.Target == "ops" }
	s.set("a")
	s.expect(time.Hour, "1 db raised a", "1 ops raised a", "602 boss escalated a")
}

func TestErrorsAfterABriefOutageDoNotWait(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.linkDown("link", "berlin")
	s.expect(26*time.Second, "1 mail raised link")
	s.end("link")
	s.at("mild", "warm", "oven")
	for i := range massOutage + 1 {
		id := fmt.Sprint(i)
		s.at(id, "hot", id, func(o *Observation) { o.Alert.Severity = "error" })
		if i < massOutage {
			s.expect(10*time.Second, "1 mail raised "+id)
		}
	}
	s.expect(time.Minute)
}

func TestStepToTheFallbackKeepsItsTime(t *testing.T) {
	t.Parallel()
	s := newStory(t, "escalate=10m boss", "fallback=boss")
	s.Unreached = func(to Recipient, _ string) bool { return to.Target == "ops" }
	s.set("a")
	s.expect(time.Hour, "1 ops raised a", "602 boss escalated a")
}
