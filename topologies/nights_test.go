package topologies

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/topologies/internal/refsite"
)

// read returns the mails so far, and logs them for a person to read.
func (m *mailbox) read(t *testing.T, atMost int) []receivedMail {
	t.Helper()
	synctest.Wait()
	m.mu.Lock()
	defer m.mu.Unlock()
	for _, mail := range m.mails {
		t.Logf("%s\n%s\n\n%s", mail.Headers.Date, mail.Headers.Subject, mail.Text)
	}
	if len(m.mails) == 0 || len(m.mails) > atMost {
		t.Fatalf("%d mails were sent, want 1 to %d", len(m.mails), atMost)
	}
	return slices.Clone(m.mails)
}

// powerCut is a site of SNMP devices with one UPS and seven switches, below one mail route at HQ.
type powerCut struct {
	*faultWatch
	site     *refsite.Site
	switches []string // in the order in which they have booted
}

const deadSwitch = "access-003"

func inPowerCut(t *testing.T, f func(*powerCut)) {
	t.Parallel()
	began, clock := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), &refsite.Clock{}
	clock.Set(began)
	site, err := refsite.Start(refsite.Config{Switches: 7, UPSs: 1, Now: clock.Now})
	noError(t, err)
	defer site.Close()

	p := &powerCut{site: site}
	devices, mail := map[string]string{}, startMailbox(t)
	for _, d := range site.Devices() {
		if d.Kind == refsite.Switch {
			p.switches = append(p.switches, d.Name)
		}
		if d.Kind == refsite.Switch || d.Kind == refsite.UPS {
			devices[d.Name] = fmt.Sprintf("{kind: snmp, address: %q, timeout: 200ms, poll_interval: 30s}", d.Address()) // a timeout passes in real time
		}
	}
	if len(devices) != 8 || devices[deadSwitch] == "" {
		t.Fatalf("the site has %v", devices)
	}

	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(began))
		ctx, stop := context.WithCancel(t.Context())
		defer stop()
		go clock.Follow(ctx)
		p.faultWatch = newFaultWatch(t, devices, mail, 0, 0, 0)
		defer p.close()

		time.Sleep(3 * time.Minute)
		p.must(site.Inject("ups-01", refsite.OnBattery))
		f(p)
		time.Sleep(25 * time.Minute)

		mails := mail.read(t, 8)
		last := mails[len(mails)-1]
		p.contains("the last mail", last.Headers.Subject, deadSwitch+" is down")
	})
}

func (p *powerCut) cutSwitches() {
	for _, name := range p.switches {
		p.must(p.site.Inject(name, refsite.Dead))
	}
}

func (p *powerCut) bootSwitches() {
	for _, name := range p.switches {
		time.Sleep(20 * time.Second)
		if name != deadSwitch {
			p.must(p.site.Repair(name, refsite.Dead))
		}
	}
}

func TestHeavyPowerCutIsOneStory(t *testing.T) {
	needs.Time(t)
	inPowerCut(t, func(p *powerCut) {
		time.Sleep(2 * time.Minute)
		p.must(p.site.Inject("ups-01", refsite.BatteryLow))
		time.Sleep(2 * time.Minute)
		p.cutSwitches()
		p.must(p.Kill("berlin"))

		time.Sleep(40 * time.Minute)
		p.must(p.site.Repair("ups-01", refsite.OnBattery))
		p.must(p.site.Repair("ups-01", refsite.BatteryLow))
		p.must(p.site.Inject("ups-01", refsite.Reboot))
		p.must(p.Restart("berlin"))
		time.Sleep(time.Minute)
		p.bootSwitches()
	})
}

func TestHeavyPowerCutThatTheProbeOutlasts(t *testing.T) {
	needs.Time(t)
	inPowerCut(t, func(p *powerCut) {
		p.cutSwitches()
		time.Sleep(6 * time.Minute)
		p.must(p.site.Repair("ups-01", refsite.OnBattery))
		time.Sleep(time.Minute)
		p.bootSwitches()
	})
}

// onCall runs f with a mail route and a plain webhook at HQ, and two alerts open at berlin.
func onCall(t *testing.T, route []string, f func(n *alertNetwork, mail *mailbox, hook *toldReceiver)) {
	t.Parallel()
	mail, hook := startMailbox(t), newTold(t)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		for _, name := range []string{"ops", "boss"} {
			n.create("hq", "/channels/"+name, "email", "server="+mail.address, "tls=none", "from=hq@example.com", "to="+name+"@example.com")
		}
		n.create("hq", "/channels/hook", "webhook", "url="+hook.URL)
		n.create("hq", "/routes/all", "route", append(route, "channel=/channels/ops,/channels/hook")...)
		n.defineHot("berlin")
		n.create("berlin", "/alerts/warm", "alert", "watch="+setpoint, "when=value > 50", "message=warm")
		n.set("berlin", setpoint, "91")
		time.Sleep(time.Minute)
		f(n, mail, hook)
	})
}

func (n *alertNetwork) drop(times int) {
	for range times {
		n.Cut("berlin", "north")
		time.Sleep(25 * time.Second)
		n.Heal("berlin", "north")
		time.Sleep(18 * time.Second)
	}
}

func (r *toldReceiver) count(prefix string) (count int) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, line := range r.lines {
		if strings.HasPrefix(line, prefix) {
			count++
		}
	}
	return count
}

func TestFlappingLinkIsOneStory(t *testing.T) {
	needs.Time(t)
	onCall(t, nil, func(n *alertNetwork, mail *mailbox, hook *toldReceiver) {
		n.drop(7)
		time.Sleep(time.Hour)

		mails := mail.read(t, 6)
		n.contains("the mail before the last", mails[len(mails)-2].Headers.Subject, "FLAPPING", "the link to berlin")
		n.contains("the last mail", mails[len(mails)-1].Headers.Subject, "the link to berlin has stopped flapping, and is up", "still active")
		n.contains("the last mail", mails[len(mails)-1].Text, "went down 7 times", "hot", "warm")
		n.same("the webhook's messages", [3]int{hook.count("raised the link"), hook.count("resolved the link"), hook.count("reminder")}, [3]int{7, 7, 0})
	})
}

// From its tenth outage, link-down stays active until the link is steady.
func TestLinkThatFlapsForLongIsOneStory(t *testing.T) {
	needs.Time(t)
	onCall(t, nil, func(n *alertNetwork, mail *mailbox, _ *toldReceiver) {
		n.drop(16)
		time.Sleep(11 * time.Minute)

		mails := mail.read(t, 5)
		n.contains("the last mail", mails[len(mails)-1].Text, "went down at least 10 times", "now stays up")
	})
}

func TestTwoOutagesAreNotAddedUpWithTheTimeBetween(t *testing.T) {
	needs.Time(t)
	onCall(t, nil, func(n *alertNetwork, mail *mailbox, _ *toldReceiver) {
		n.drop(1)
		time.Sleep(time.Minute)
		n.drop(1)
		time.Sleep(3 * time.Minute)

		mails := mail.read(t, 4)
		n.contains("the last mail", mails[len(mails)-1].Text, "was down 2 times between", "for 5") // 25 s each, and the time to reconnect
	})
}

func TestFlappingLinkEscalatesAndSettlesDown(t *testing.T) {
	needs.Time(t)
	onCall(t, []string{"escalate=3m /channels/boss", "severity=critical"}, func(n *alertNetwork, mail *mailbox, _ *toldReceiver) {
		n.acknowledgeAll("hq")
		n.drop(4)
		n.restart("hq")
		n.drop(3)
		n.Cut("berlin", "north")
		time.Sleep(time.Hour)

		var subjects []string
		for _, m := range mail.read(t, 9) {
			subjects = append(subjects, m.Headers.Subject)
		}
		all := strings.Join(subjects, "\n")
		n.same("mails that say flapping, escalated and settled",
			[3]int{strings.Count(all, "FLAPPING"), strings.Count(all, "ESCALATED"), strings.Count(all, "has stopped flapping, and is down")}, [3]int{1, 1, 2})
	})
}

func TestOutageNamesWhatCameAndWent(t *testing.T) {
	needs.Time(t)
	onCall(t, nil, func(n *alertNetwork, mail *mailbox, hook *toldReceiver) {
		n.create("berlin", "/alerts/smoke", "alert", "log=event", `when=source == "cellar"`, "clear_after=3s", "severity=critical", "message=smoke in the {source}")
		n.create("berlin", "/alerts/door", "alert", "log=event", `when=source == "door"`, "clear_after=3s", "close_after=0s", "message=the door was opened")
		n.create("berlin", "/alerts/fire", "alert", "log=event", `when=source == "kitchen"`, "severity=critical", "message=fire")
		n.Cut("north", "hq")
		time.Sleep(5 * time.Minute)
		n.emit("event", "/devices/sim", "cellar", "smoke")
		n.emit("event", "/devices/sim", "door", "open")
		n.set("berlin", setpoint, "60")
		time.Sleep(37 * time.Minute)
		n.Heal("north", "hq")
		time.Sleep(time.Minute)
		n.emit("event", "/devices/sim", "kitchen", "fire")
		time.Sleep(10 * time.Minute)

		mails := mail.read(t, 5)
		n.contains("the mail that did not wait", mails[3].Headers.Subject, "[CRITICAL]", "fire")
		n.contains("the summary", mails[4].Headers.Subject, "the link to north is back after 42 min", "came and went", "smoke in the cellar")
		n.contains("the summary", mails[4].Text, "Still active (2)", "Came and went (2)", "the door was opened", "Ended (2)")
		n.same("the webhook's mentions", hook.count("digest smoke in the cellar"), 1)
	})
}

func TestDisabledRouteSendsTheEndOfWhatItSent(t *testing.T) {
	needs.Time(t)
	paging(t, "", []string{"definitions=/**/hot", "repeat=1m"}, func(n *alertNetwork, r *toldReceiver) {
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		r.expect(n, 20*time.Second, "raised hot 91")
		n.set("hq", "/routes/ops:enabled", "false")
		n.restart("hq")
		r.expect(n, 5*time.Minute, "")
		n.set("berlin", setpoint, "20")
		r.expect(n, 20*time.Second, "resolved hot 20")

		n.set("berlin", setpoint, "92")
		r.expect(n, time.Minute, "")
		n.set("hq", "/routes/ops:enabled", "true")
		r.expect(n, 20*time.Second, "raised hot 92")
		n.remove("hq", "/routes/ops")
		r.expect(n, 20*time.Second, "withdrawn hot 92")
	})
}

func (n *alertNetwork) remove(place, path string) {
	n.Helper()
	_, err := n.at(place).Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: path})
	n.must(err)
}
