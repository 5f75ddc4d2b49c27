package paging

import (
	"strings"
	"testing"
	"time"
)

func newPagerStory(t *testing.T, pairs ...string) *story {
	t.Parallel()
	s := newStory(t, append([]string{"channel=pager"}, pairs...)...)
	s.policy.Combine = true
	return s
}

func onBattery(o *Observation) { o.Alert.Labels = map[string]string{"check": "ups-on-battery"} }

func TestDevicesThatFailTogetherShareAnIncident(t *testing.T) {
	s := newPagerStory(t)
	for _, name := range []string{"a", "b", "c", "d"} {
		s.deviceDown(name, name)
	}
	s.at("fire", "smoke", "kitchen", critical)
	s.expect(time.Minute, "1 pager raised a", "1 pager raised fire")
	s.because("c", nothing(ReasonCombined))
	s.restart("a", "b", "c", "d", "fire")
	s.expect(time.Minute)

	out, _ := s.Flush(s.now.Add(time.Second))
	if len(out) != 1 || !strings.HasPrefix(out[0].Alerts[0].Message, "3 alerts") || !strings.Contains(out[0].Alerts[0].Description, "/devices/d") {
		t.Fatalf("got %+v", out)
	}
	s.expect(time.Hour)

	s.end("b")
	s.end("a")
	s.end("fire")
	s.expect(time.Hour, "1 pager resolved a", "1 pager resolved fire")
	s.restart("c", "d")
	s.expect(2*time.Hour, "7082 pager reminder b")
	s.end("c")
	s.expect(time.Minute)
	s.end("d")
	s.expect(time.Minute, "1 pager resolved b")
}

func TestCombinedAlertThatBecomesCriticalPages(t *testing.T) {
	s := newPagerStory(t, "channel=hook,pager")
	s.deviceDown("a", "a")
	s.deviceDown("b", "b")
	s.expect(time.Minute, "1 hook raised a,b", "1 pager raised a")
	s.set("b", critical)
	s.expect(time.Hour, "1 hook raised b", "1 pager raised b")
}

func TestEmptyBatteryStandsForTheLinkUntilAReminder(t *testing.T) {
	s := newPagerStory(t, "repeat=1h")
	s.at("ups", "checks", "ups", critical, onBattery)
	s.expect(time.Minute, "1 pager raised ups")
	s.set("ups", acknowledged)
	s.run(time.Minute)
	s.linkDown("link", "berlin")
	s.linkDown("other", "kiel")
	s.expect(61*time.Minute, "1 pager raised other", "3602 pager reminder link,other")
}
