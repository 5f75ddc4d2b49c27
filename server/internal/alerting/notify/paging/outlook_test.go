package paging

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// unsent collects what the tracker reports as unsent.
func (s *story) unsent() map[string][]Grounds {
	all := map[string][]Grounds{}
	s.Unsent = func(id string, why Grounds) { all[id] = append(all[id], why) }
	return all
}

func TestStormOfSkippedAlertsIsReportedOnceEach(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const storm = 10_000
	s := newStory(t)
	unsent := s.unsent()
	s.linkDown("link", "berlin")
	for i := range storm {
		s.set(fmt.Sprint(i), func(o *Observation) { o.Cause = "link" })
	}
	s.expect(3*time.Second, "1 ops raised link")
	if len(unsent) > 0 {
		t.Fatalf("%d alerts that may still be sent were reported", len(unsent))
	}

	for _, change := range []func(*Observation){func(o *Observation) { o.Cause, o.Alert.Active = "", false }, acknowledged, closed} {
		for i := range storm {
			s.set(fmt.Sprint(i), change)
		}
		s.expect(2 * time.Second)
	}
	for i := range storm {
		if got := unsent[fmt.Sprint(i)]; len(got) != 1 || got[0] != (Grounds{Reason: ReasonRootCause, Cause: "link"}) {
			t.Fatalf("alert %d: %v", i, got)
		}
	}
}

func TestGatheredAlertIsExplainedAfterItHasClosed(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	unsent := s.unsent()
	s.outage()
	s.deviceDown("slow", "slow")
	s.expect(10 * time.Second)
	s.set("slow", cleared, closed)
	s.expect(10 * time.Second)

	if got := unsent["slow"]; len(got) != 1 || got[0].Reason != ReasonGathered {
		t.Errorf("reported as %v", got)
	}
	if g, kept := s.GatheringOf("slow"); s.Entry("slow") != nil || !kept || !g.Due.After(s.now) {
		t.Errorf("got %+v", g)
	}
}

func TestOutlookIsWhatIsSent(t *testing.T) {
	t.Parallel()
	s := newStory(t, "escalate=2m boss", "repeat=10m")
	s.policy.OnDuty = func(at time.Time) bool { return at.Minute() < 1 || at.Minute() >= 5 }
	expect := func(want string) {
		t.Helper()
		var got []string
		for _, next := range s.Outlook(s.Entry("a"), s.now) {
			got = append(got, fmt.Sprint(next.At.Sub(noon).Seconds(), " ", next.Event, next.Channels))
		}
		if strings.Join(got, ", ") != want {
			t.Errorf("got %q, want %q", got, want)
		}
	}

	s.set("a")
	expect("1 raised[ops]")
	s.expect(time.Minute, "1 ops raised a")
	expect("300 escalated[boss], 601 reminder[ops]")
	s.expect(5*time.Minute, "241 boss escalated a")
	expect("601 reminder[ops boss]")
	s.set("a", silenced)
	expect("")
	s.set("a", audible, acknowledged)
	expect("")
}
