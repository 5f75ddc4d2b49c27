package paging

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/model"
)

// raise begins an occurrence of the alert of a definition about a subject.
func (s *story) raise(id, definition, subject string, changes ...func(*Observation)) {
	s.set(id, append([]func(*Observation){func(o *Observation) {
		o.Alert.Key = definition + subject
		o.Alert.Definition = definition
		o.Alert.Path = subject
		o.Alert.Since = s.now
		o.Serial = uint64(s.now.Unix())
	}}, changes...)...)
}

func (s *story) end(id string) {
	s.set(id, cleared, func(o *Observation) { o.Alert.Ended = s.now })
}

func (s *story) linkDown(id, site string) {
	s.raise(id, "/alerts/link-down", "/links/"+site, critical, func(o *Observation) { o.Covers = []model.Path{model.MustPath("/" + site)} })
}

func (s *story) deviceDown(id, name string) {
	s.at(id, "device-down", name, func(o *Observation) { o.Covers = []model.Path{model.MustPath(o.Alert.Path)} })
}

// at raises an alert at the site berlin.
func (s *story) at(id, definition, device string, changes ...func(*Observation)) {
	s.raise(id, "/berlin/alerts/"+definition, "/berlin/devices/"+device, append(changes, func(o *Observation) { o.Site = model.MustPath("/berlin") })...)
}

func reboot(o *Observation) { o.Alert.Labels = map[string]string{"check": "reboot"} }

// outage is a reported outage of berlin that has just ended.
func (s *story) outage() {
	s.linkDown("link", "berlin")
	s.expect(10*time.Minute, "1 mail raised link")
	s.end("link")
}

func TestRecoveryIsOneMessage(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("old", "hot", "oven")
	s.at("ups", "battery", "ups")
	s.expect(time.Minute, "1 mail raised ups", "1 mail raised old")
	s.outage()

	s.end("ups")
	s.deviceDown("slow", "slow")
	s.deviceDown("dead", "dead")
	s.expect(time.Minute)
	s.end("slow")
	s.at("boot", "checks", "slow", reboot)
	s.raise("elsewhere", "/alerts/hot", "/devices/kiln")
	s.expect(time.Minute, "1 mail raised elsewhere")
	if g, _ := s.Gathering(s.Entry("dead").Alert.Key); g.Reason != ReasonGathered || !g.Due.After(s.now) {
		t.Errorf("got %+v", g)
	}
	s.because("dead", nothing(ReasonGathered))

	s.restart("old", "ups", "link", "slow", "dead", "boot", "elsewhere")
	s.expect(10*time.Minute, "61 mail digest dead:raised,old:known,slow:missed,link:resolved,ups:resolved,boot:restart")
	s.end("boot")
	s.expect(time.Hour)
	s.end("dead")
	s.expect(time.Hour, "1 mail resolved dead")

	s.restart()
	if len(s.summaries) != 0 {
		t.Errorf("records are left: %s", s.summaries)
	}
}

func TestProgramsGetEveryTransition(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=hook,mail", "group_interval=0s")
	s.linkDown("link", "berlin")
	s.expect(time.Minute, "1 hook raised link", "1 mail raised link")
	s.end("link")
	s.expect(time.Second, "1 hook resolved link")
	s.at("boot", "checks", "switch", reboot)
	s.expect(15*time.Minute, "1 hook raised boot", "121 mail digest link:resolved,boot:restart")
	s.end("boot")
	s.expect(time.Hour, "1 hook resolved boot")
}

func TestCriticalFaultDoesNotWaitForTheSummary(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.outage()
	s.at("fire", "smoke", "kitchen", critical)
	s.at("oven", "hot", "oven")
	s.expect(10*time.Second, "1 mail raised fire")
	s.set("oven", critical)
	s.expect(time.Hour, "1 mail raised oven", "111 mail digest fire:known,oven:known,link:resolved")
}

func TestSummaryWaitsOnlySoLong(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=3m boss")
	s.linkDown("link", "berlin")
	s.expect(time.Minute, "1 mail raised link")
	s.end("link")
	s.at("oven", "hot", "oven")
	for i := range 5 {
		s.expect(time.Minute)
		s.at(fmt.Sprint("b", i), "checks", fmt.Sprint(i), reboot)
	}
	s.expect(time.Hour, "60 mail digest oven:raised,link:resolved,b0:restart,b1:restart,b2:restart,b3:restart,b4:restart", "241 boss escalated oven")
}

func TestNothingIsGatheredWithoutTheSetting(t *testing.T) {
	t.Parallel()
	for _, s := range []*story{newStory(t, "channel=mail", "gather=0s")} {
		s.outage()
		s.expect(time.Hour, "1 mail resolved link")
		for name := range s.GatheredChanges() {
			t.Errorf("%s is stored", name)
		}
	}
}

func TestLinksThatFailedTogetherShareASummary(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.linkDown("early", "rome")
	s.expect(time.Hour, "1 mail raised early")
	s.linkDown("a", "berlin")
	s.linkDown("b", "paris")
	s.expect(time.Hour, "1 mail raised a,b")
	s.end("a")
	s.end("early")
	s.expect(time.Minute)
	s.end("b")
	s.expect(time.Hour, "61 mail resolved early", "121 mail digest a:resolved,b:resolved")
}

func TestSingleDeviceIsNotGathered(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.deviceDown("a", "a")
	s.expect(time.Minute, "1 mail raised a")
	s.end("a")
	s.expect(time.Hour, "1 mail resolved a")
}

func TestDevicesThatFailInTurnAreGathered(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	for i, want := range [][]string{{"1 mail raised a"}, {"1 mail raised b"}, nil, nil, nil} {
		s.deviceDown("abcde"[i:i+1], fmt.Sprint(i))
		s.expect(10*time.Second, want...)
	}
	s.expect(time.Hour, "91 mail digest c:raised,d:raised,e:raised,a:known,b:known")

	for _, id := range []string{"a", "b", "c", "d"} {
		s.end(id)
		s.expect(30 * time.Second)
	}
	s.expect(time.Hour, "91 mail digest e:known,a:resolved,b:resolved,c:resolved,d:resolved")
}

func TestDevicesAreCountedInsteadOfMessages(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	for _, id := range []string{"a", "b", "c"} {
		s.deviceDown(id, id)
	}
	s.expect(20*time.Second, "1 mail raised a,b,c")
	s.deviceDown("d", "d")
	s.deviceDown("e", "e")
	s.expect(time.Hour, "121 mail digest d:raised,e:raised,a:known,b:known,c:known")
}

func TestRecoveryDelaysNoUnrelatedFirstPage(t *testing.T) {
	t.Parallel()
	for _, pause := range []time.Duration{10 * time.Second, 10 * time.Minute} {
		s := newStory(t, "channel=mail,pager", "group_interval=0s", "escalate=1m boss")
		s.policy.Combine = true
		for _, id := range []string{"a", "b", "c"} {
			s.deviceDown(id, id)
			s.set(id, func(o *Observation) { o.Alert.Since = o.Alert.Since.Add(-3 * time.Minute) })
		}
		s.run(pause)
		s.end("a")
		s.run(10 * time.Second)

		s.deviceDown("new", "new")
		s.expect(time.Second, "1 mail raised new", "1 pager raised new")
		if got := s.run(61 * time.Second); !slices.Contains(got, "61 boss escalated new") {
			t.Errorf("after %s, its escalation is not in %q", pause, got)
		}
	}
}

func TestDeviceBehindOneThatReturnsWaitsForTheSummary(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.deviceDown("router", "router")
	s.set("router", func(o *Observation) { o.Alert.Affected = 8 })
	s.expect(time.Hour, "1 mail raised router")
	s.end("router")
	s.expect(10 * time.Second)

	s.deviceDown("east", "east")
	s.set("east", func(o *Observation) { o.Upstream = []model.Path{model.MustPath("/berlin/devices/router")} })
	s.expect(10 * time.Second)
	s.deviceDown("shop", "shop")
	s.expect(10*time.Second, "1 mail raised shop")
	s.end("east")
	s.expect(time.Second)
	if back := s.returns(s.outages["router"]); len(back) != 2 || back[0].Behind != 8 || back[0].Nested || !back[1].Nested {
		t.Errorf("these are back: %+v", back)
	}
	s.expect(time.Hour, "120 mail digest east:missed,router:resolved")
}

func TestEndOfMaintenanceDoesNotWaitForASummary(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("oven", "hot", "oven", func(o *Observation) { o.Silenced, o.Window = ReasonMaintenance, model.MustPath("/maintenance/work") })
	s.outage()
	s.expect(10 * time.Second)
	s.set("oven", audible)
	s.expect(time.Second, "1 mail raised oven")
}

func TestSummaryOfDevicesLeavesOutUnrelatedAlerts(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("freezer", "warm", "freezer", critical)
	s.deviceDown("printer", "printer")
	s.run(time.Hour)
	for _, id := range []string{"first", "second"} {
		s.deviceDown(id, "shop")
		s.expect(20*time.Second, "1 mail raised "+id)
		s.end(id)
		if got := s.run(5 * time.Minute); len(got) != 1 || !strings.HasSuffix(got[0], "mail resolved "+id) {
			t.Errorf("the %s recovery is %q", id, got)
		}
	}
}

func TestRebootIsAtMostTwoMails(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=hook,mail", "group_interval=0s")
	s.at("quick", "checks", "vm", reboot)
	s.expect(15*time.Minute, "1 hook raised quick", "1 mail raised quick")
	s.end("quick")
	s.expect(time.Hour, "1 hook resolved quick")

	s.deviceDown("down", "vm")
	s.expect(time.Minute, "1 hook raised down", "1 mail raised down")
	s.end("down")
	s.expect(5*time.Second, "1 hook resolved down", "1 mail resolved down")
	s.at("slow", "checks", "vm", reboot)
	s.expect(15*time.Minute, "1 hook raised slow")
	s.end("slow")
	s.expect(time.Hour, "1 hook resolved slow")
}

func TestValueThatHoversAtItsLimitIsThreeMails(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	var got []string
	for i, pause := range []time.Duration{1, 2, 3, 1, 4, 8, 2, 12, 20, 1} {
		s.at(fmt.Sprint("o", i), "hot", "oven", func(o *Observation) { o.Alert.Limit = "value >= 80" })
		got = append(got, s.run(time.Minute)...)
		s.end(fmt.Sprint("o", i))
		got = append(got, s.run(pause*time.Minute)...)
	}
	if want := "[1 mail raised o0 1 mail resolved o0 1 mail raised o1:flapping]"; fmt.Sprint(got) != want {
		t.Errorf("got %q", got)
	}
	s.expect(time.Hour, "1751 mail digest o9:resolved")
}

// flap lets the link drop, numbered from first on, and compares all that is sent.
func (s *story) flap(first, last int, want ...string) {
	s.Helper()
	var got []string
	for i := first; i <= last; i++ {
		id := fmt.Sprint("l", i)
		s.linkDown(id, "berlin")
		got = append(got, s.run(15*time.Second)...)
		s.end(id)
		got = append(got, s.run(30*time.Second)...)
	}
	if fmt.Sprint(got) != fmt.Sprint(want) {
		s.Errorf("got %q, want %q", got, want)
	}
}

func TestFlappingIsSaidOnceAndEscalates(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=4m boss")
	s.flap(1, 4, "1 mail raised l1", "1 mail raised l3:flapping")
	s.restart("l4")
	s.flap(5, 20, "1 boss escalated l6:flapping")
	s.expect(time.Hour, "281 mail digest l20:resolved", "281 boss digest l20:resolved")
	s.flap(21, 21, "1 mail raised l21")
}

func TestAcknowledgedFlappingDoesNotEscalate(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=4m boss", "repeat=5m")
	s.flap(1, 3, "1 mail raised l1", "1 mail raised l3:flapping")
	s.set("l3", acknowledged, closed)
	s.flap(4, 20)
	s.linkDown("last", "berlin")
	s.expect(5*time.Minute, "31 mail raised last", "272 boss escalated last:flapping") // it is critical, and stays
	s.expect(20*time.Second, "11 mail digest last:reminder", "11 boss digest last:reminder")
}

func TestFlappingIsRepeatedLikeAnyAlert(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "repeat=10m")
	s.flap(1, 20, "1 mail raised l1", "1 mail raised l3:flapping", "1 mail raised l17:flapping")
}

func TestFlappingInMaintenanceIsNotSettled(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.flap(1, 3, "1 mail raised l1", "1 mail raised l3:flapping")
	s.expect(4 * time.Minute)
	s.raise("held", "/alerts/link-down", "/links/berlin", silenced)
	s.expect(time.Hour)
	s.end("held")
	s.expect(time.Hour, "310 mail digest l3:resolved")
}

func TestValueAroundAThresholdFlaps(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	var got []string
	for i := range 20 {
		s.at(fmt.Sprint("o", i), "hot", "oven")
		got = append(got, s.run(12*time.Second)...)
		s.end(fmt.Sprint("o", i))
		got = append(got, s.run(12*time.Second)...)
	}
	if want := "[1 mail raised o0 1 mail resolved o0 1 mail raised o1]"; fmt.Sprint(got) != want {
		t.Errorf("got %q", got)
	}

	s.at("worse", "hot", "oven", critical)
	s.expect(time.Minute, "1 mail raised worse:flapping")
	s.expect(time.Hour, "251 mail digest worse:reminder")
	s.deviceDown("down", "oven") // no outage is left over
	s.expect(time.Minute, "1 mail raised down")
}

func TestLinkThatIsDownAgainGoesOnEscalating(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=4m boss")
	s.flap(1, 1, "1 mail raised l1")
	s.linkDown("l2", "berlin")
	s.expect(time.Hour, "121 mail digest l2:raised", "197 boss escalated l2")
}

func TestCriticalFaultThatRecursInAnOutageDoesNotWait(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("first", "smoke", "kitchen", critical)
	s.expect(time.Hour, "1 mail raised first")
	s.outage()
	s.end("first")
	s.expect(10 * time.Second)
	s.at("second", "smoke", "kitchen", critical)
	s.expect(time.Second, "1 mail raised second")
}

func TestSummaryLeavesOutWhatWasShelvedMeanwhile(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.outage()
	s.at("a", "hot", "a")
	s.at("b", "hot", "b")
	s.expect(time.Minute)
	s.set("a", silenced)
	s.set("b", silenced)
	s.expect(time.Hour, "61 mail resolved link")
	s.end("a")
	s.set("b", audible)
	s.expect(time.Hour, "1 mail reminder b")
}

func TestWhatCameAndWentInAnOutageIsMentioned(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=hook,mail", "group_interval=0s")
	s.linkDown("link", "berlin")
	s.raise("silence", "/alerts/missing", "/berlin/devices/oven", behind("link"))
	s.expect(time.Minute, "1 hook raised link", "1 mail raised link")

	over := func(o *Observation) { o.Alert.Ended = s.now.Add(-30 * time.Second) }
	s.at("smoke", "smoke", "cellar", critical, cleared, over)
	s.at("window", "hot", "oven", cleared, over, func(o *Observation) { o.Quiet = true })
	s.end("silence") // the outage caused it
	s.restart("link", "silence", "smoke", "window")
	s.expect(time.Second, "1 hook digest smoke:missed")
	s.end("link")
	s.expect(time.Hour, "1 hook resolved link", "121 mail digest smoke:missed,link:resolved")
	s.because("smoke", nothing(ReasonDuringOutage))
}

func TestRelayMentionsWhatCameAndWentWhileItsSiteIsStillDown(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	longAgo := func(o *Observation) { o.Stale, o.Alert.Ended = true, s.now.Add(-time.Hour) }
	s.set("forgotten", cleared, longAgo)
	s.set("smoke", cleared, longAgo, func(o *Observation) { o.Unseen = true })
	s.expect(time.Hour, "1 ops digest smoke:missed")
}

func TestInputThatASummaryShowedAsUnknownIsReportedBack(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("oven", "hot", "oven")
	s.expect(time.Minute, "1 mail raised oven")
	s.outage()
	s.expect(50 * time.Second)
	s.set("oven", unknown)
	s.expect(80*time.Second, "71 mail digest oven:unknown,link:resolved")
	s.set("oven", known)
	s.expect(time.Hour, "1 mail known oven")
}

func TestOldMirrorBringsNoMentionOfAnEarlierOccurrence(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	mounted := func(o *Observation) { o.Mounted = true }
	s.set("later", mounted, occurrenceOf("tank", 5), cleared, closed)
	s.expect(time.Minute, "1 ops raised later", "1 ops resolved later")
	s.restart()
	s.set("earlier", mounted, occurrenceOf("tank", 2), unknown, func(o *Observation) { o.Stale = true })
	s.end("earlier")
	s.expect(time.Hour)
}

func TestReturningLinkRepeatsNothing(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.at("oven", "hot", "oven")
	s.linkDown("link", "berlin")
	s.expect(time.Second, "1 ops raised link", "1 ops raised oven")
	s.set("oven", behind("link"))
	s.expect(time.Hour)
	s.end("link")
	s.set("oven", known)
	s.expect(time.Hour, "1 ops resolved link")
}

func TestReturningDeviceRepeatsItsAlertsOnlyOnce(t *testing.T) {
	t.Parallel()
	s := newStory(t)
	s.at("oven", "hot", "oven")
	s.expect(time.Minute, "1 ops raised oven")
	for id, reminder := range [][]string{{"1 ops reminder oven"}, nil, nil} {
		down := fmt.Sprint("down", id)
		s.deviceDown(down, "oven")
		s.set("oven", behind(down))
		s.run(30 * time.Second)
		s.end(down)
		s.run(10 * time.Second)
		s.set("oven", known)
		s.expect(time.Minute, reminder...)
	}
}

func TestRemovedRouteSendsWhatItHasGathered(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.at("oven", "hot", "oven")
	s.expect(time.Minute, "1 mail raised oven")
	s.outage()
	s.expect(time.Minute)
	if got := fmt.Sprint(describe(s.Withdraw("removed", s.now))); got != "[mail withdrawn oven mail resolved link]" {
		t.Error(got)
	}
}

func TestWithdrawalOfAFlappingAlertDoesNotWait(t *testing.T) {
	t.Parallel()
	limit := func(o *Observation) { o.Alert.Limit = "value >= 80" }
	s := newStory(t, "channel=mail")
	s.at("o0", "hot", "oven", limit)
	s.expect(time.Minute, "1 mail raised o0")
	s.end("o0")
	s.expect(time.Minute, "1 mail resolved o0")
	s.at("o1", "hot", "oven", limit)
	s.expect(time.Minute, "1 mail raised o1:flapping")
	s.set("o1", closed)
	s.expect(time.Hour, "1 mail withdrawn o1")
}

func TestAlertThatAlwaysEndsWithdrawnStillFlaps(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	var got []string
	for i := range 8 {
		s.at(fmt.Sprint("c", i), "device-cut-off", "oven")
		got = append(got, s.run(30*time.Second)...)
		s.set(fmt.Sprint("c", i), closed)
		got = append(got, s.run(30*time.Second)...)
	}
	if len(got) != 5 || got[4] != "1 mail raised c2:flapping" {
		t.Errorf("got %q", got)
	}
}

func TestLastMessageOfAnOutageHasAllItsDevices(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=hook,mail")
	s.deviceDown("a", "a")
	s.expect(9*time.Second, "1 hook raised a", "1 mail raised a")
	s.deviceDown("b", "b")
	s.deviceDown("c", "c")
	s.expect(time.Hour, "1 hook raised b,c", "1 mail digest b:raised,c:raised,a:known")
}

func TestRecoveryDoesNotJoinAnUnrelatedOutage(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail")
	s.deviceDown("old", "old")
	s.run(6 * time.Minute)
	for _, id := range []string{"a", "b", "c"} {
		s.deviceDown(id, id)
	}
	s.run(5 * time.Minute)
	s.end("a")
	s.expect(5*time.Minute, "121 mail digest b:known,c:known,a:resolved")
	s.end("old")
	s.expect(time.Minute, "1 mail resolved old")
	s.end("b")
	s.expect(5*time.Minute, "121 mail digest c:known,b:resolved")
}

func TestBriefGapInTheInputIsNotShown(t *testing.T) {
	t.Parallel()
	s := newStory(t, "channel=mail", "escalate=2m boss")
	s.at("disk", "full", "host")
	s.set("disk", unknown)
	s.expect(6*time.Second, "1 mail raised disk")
	s.set("disk", known)
	s.expect(110 * time.Second)
	s.set("disk", unknown)
	s.expect(10*time.Second, "6 boss escalated disk")
	s.set("disk", known)
	s.expect(time.Hour)

	s = newStory(t, "channel=mail")
	s.at("lost", "full", "host", unknown)
	s.expect(time.Hour, "1 mail raised lost", "61 mail unknown lost")

	s = newStory(t, "channel=mail")
	s.set("old", unknown) // nobody knows since when, so the first message says it
	s.expect(time.Hour, "1 mail raised old")
	s.set("old", known)
	s.expect(time.Minute, "1 mail known old")
}
