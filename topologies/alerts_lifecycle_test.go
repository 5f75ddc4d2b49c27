package topologies

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func (n *alertNetwork) defineLevels() {
	n.Helper()
	n.create("berlin", "/alerts/hot", "alert", "watch="+setpoint, "warning_at=50", "critical_at=70", "message=at {value}")
}

// actOnOnly applies an action to the only alert of a place. Shelving lasts 8 hours.
func (n *alertNetwork) actOnOnly(place, action string) {
	n.Helper()
	open := n.alerts(place)
	if len(open) != 1 {
		n.Fatalf("%s has %v", place, open)
	}

	q := &apiv1.ActOnAlertRequest{Id: open[0].GetId(), Action: action}
	if action == "shelve" {
		q.Until = "8h"
	}
	_, err := n.act(place, q)
	n.must(err)
}

var promptHot = []string{"definitions=/**/hot", "group_interval=0s", "unknown_after=0s"}

func TestShelvedWarningDoesNotCoverALaterCritical(t *testing.T) {
	needs.Time(t)
	paging(t, "", promptHot, func(n *alertNetwork, r *toldReceiver) {
		n.defineLevels()
		n.set("berlin", setpoint, "55")
		r.expect(n, 10*time.Second, "raised at 55 55")
		n.actOnOnly("hq", "shelve")
		n.set("berlin", setpoint, "45")
		r.expect(n, 10*time.Second, "resolved at 55 45")

		n.set("berlin", setpoint, "99")
		r.expect(n, 10*time.Second, "raised at 99 99")
		n.set("berlin", setpoint, "45")
		r.expect(n, 10*time.Second, "resolved at 99 45")

		n.restart("berlin")
		time.Sleep(10 * time.Second)
		n.set("berlin", setpoint, "55")
		r.expect(n, time.Minute, "")
		n.expect(0, "hq", "at 55 [shelved]")
	})
}

func TestLateShelvingDoesNotCoverWorse(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineLevels()
		n.set("berlin", setpoint, "55")
		n.expect(5*time.Second, "hq", "at 55")
		n.Cut("berlin", "north")
		time.Sleep(10 * time.Second)
		n.actOnOnly("hq", "shelve")
		n.set("berlin", setpoint, "99")
		time.Sleep(5 * time.Second)
		n.Heal("berlin", "north")
		n.expect(2*time.Minute, "hq", "at 99")
	})
}

func TestValueAroundAThresholdPagesOnce(t *testing.T) {
	needs.Time(t)
	paging(t, "", promptHot, func(n *alertNetwork, r *toldReceiver) {
		n.defineLevels()
		n.set("berlin", setpoint, "71")
		r.expect(n, 10*time.Second, "raised at 71 71")
		n.actOnOnly("hq", "acknowledge")
		r.expect(n, 10*time.Second, "acknowledged at 71 71")

		for _, value := range []string{"69", "71", "69", "71", "69"} {
			n.set("berlin", setpoint, value)
			n.expect(time.Minute, "hq", "at "+value+" [admin@hq]")
		}
		r.expect(n, 30*time.Minute, "")

		n.set("berlin", setpoint, "72")
		r.expect(n, 10*time.Second, "raised at 72 72")
		n.expect(0, "hq", "at 72")
	})
}

func TestCheckAroundAThresholdStaysAcknowledged(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("a", rackRow{"up", 81, 0})
		time.Sleep(time.Minute)
		n.actOnOnly("hq", "acknowledge")

		for _, heat := range []float64{70, 81, 70, 81} {
			r.put("a", rackRow{"up", heat, 0})
			time.Sleep(time.Minute)
		}
		if a := n.alerts("hq")[0]; a.GetSeverity() != "critical" || !a.GetAcknowledged() {
			n.Errorf("HQ has %v", a)
		}
	})
}

// stopAllFor lets a long time pass, which would be slow with the nodes running.
func (n *alertNetwork) stopAllFor(d time.Duration) {
	n.Helper()
	for place, c := range n.clients {
		c.Close()
		delete(n.clients, place)
	}
	for _, tier := range pagingTiers {
		n.must(n.Kill(tier))
	}

	time.Sleep(d)
	for _, tier := range pagingTiers {
		n.must(n.Restart(tier))
	}
}

// An outage two tiers above the owner, which cannot know of it.
func TestRecoveryBehindADeadUpperLinkIsResolved(t *testing.T) {
	needs.Time(t)
	for name, values := range map[string][]string{"once": {"20"}, "recurring": {"20", "91", "20", "91", "20"}} {
		t.Run(name, func(t *testing.T) {
			paging(t, "", promptHot, func(n *alertNetwork, r *toldReceiver) {
				n.defineHot("berlin", "close_after=0s")
				n.set("berlin", setpoint, "91")
				r.expect(n, 10*time.Second, "raised hot 91")
				n.actOnOnly("hq", "acknowledge")
				r.expect(n, 10*time.Second, "acknowledged hot 91")

				n.Cut("north", "hq")
				for _, value := range values {
					n.set("berlin", setpoint, value)
					time.Sleep(5 * time.Minute)
				}
				n.stopAllFor(3 * 24 * time.Hour)
				time.Sleep(10 * time.Minute)
				n.Heal("north", "hq")
				time.Sleep(3 * time.Minute)

				r.mu.Lock()
				defer r.mu.Unlock()
				mentions := map[string]string{"recurring": "digest hot 0"}[name] // of the occurrence that came and went
				if len(r.lines) == 0 || !strings.HasPrefix(r.lines[0], "resolved hot") || strings.Join(r.lines[1:], ",") != mentions {
					n.Errorf("the receiver got %q", r.lines)
				}
			})
		})
	}
}

func inMinutes(minutes time.Duration) string {
	return "until=" + time.Now().Add(minutes*time.Minute).Format(time.RFC3339)
}

func TestEventInMaintenancePagesNobodyAfterwards(t *testing.T) {
	needs.Time(t)
	for tier, paths := range map[string]string{"berlin": "/devices", "hq": berlinAtHQ} {
		t.Run(tier, func(t *testing.T) {
			paging(t, "", []string{"definitions=/**/ours/*", "group_interval=0s", "unknown_after=0s"}, func(n *alertNetwork, r *toldReceiver) {
				n.create("berlin", "/alerts/ours/trap", "alert", "log=event", `when=message == "cold start"`, "clear_after=1h")
				n.create("berlin", "/alerts/ours/door", "alert", "log=event", `when=message == "open"`, `clear=message == "closed"`, "clear_after=24h")
				n.create("berlin", "/alerts/ours/count", "alert", "watch="+setpoint, "when=value > previous", "clear=false", "clear_after=1h", "message=counted")
				n.create(tier, "/maintenance/work", "maintenance", "paths="+paths, inMinutes(2))
				time.Sleep(5 * time.Second)

				n.emit("event", "/devices/sim", "card", "cold start")
				n.emit("event", "/devices/sim", "hatch", "open")
				n.set("berlin", setpoint, "50")
				r.expect(n, time.Minute, "")
				r.expect(n, 5*time.Minute, "raised open")

				n.emit("event", "/devices/sim", "card", "cold start")
				r.expect(n, time.Minute, "raised cold start")
				n.set("berlin", setpoint, "51")
				r.expect(n, time.Minute, "raised counted 51")
			})
		})
	}
}

func TestRebootInMaintenanceStaysThere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		reboot := func() {
			booted := time.Now()
			r.change(func() { r.uptime = func() time.Duration { return time.Since(booted) } })
		}
		check := profiles.Standard("reboot", "", "uptime")
		check.Measure = "double(value.getSeconds()) / 60.0"
		r.change(func() { r.more = []profiles.DeviceCheck{check} })

		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices", inMinutes(2))
		r.change(func() { r.dead = true })
		time.Sleep(time.Minute)
		reboot()
		time.Sleep(2 * time.Minute) // it answers only after the window
		r.change(func() { r.dead = false })
		n.expect(time.Minute, "hq", "r1 has restarted [maintenance]")
		n.restart("berlin")
		n.expect(time.Minute, "hq", "r1 has restarted [maintenance]")

		reboot()
		n.expect(time.Minute, "hq", "r1 has restarted")
	})
}

func TestCountFromMaintenanceStaysThere(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.create("berlin", "/maintenance/work", "maintenance", "paths=/devices", inMinutes(2))
		r.put("a", rackRow{"up", 20, 600})
		n.expect(4*time.Minute, "hq", "r1: a keeps changing [maintenance]")
		r.put("a", rackRow{"up", 20, 550})
		n.expect(time.Minute, "hq", "r1: a keeps changing [maintenance]")
		r.put("a", rackRow{"up", 20, 551})
		n.expect(time.Minute, "hq", "r1: a keeps changing")
	})
}

func TestLostAuthorIsAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		setRules := func(rows string) {
			n.set("berlin", "/users/carol:rules", `{"columns": [{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}], "rows": [`+rows+`]}`)
		}
		expect := func(want ...string) {
			n.Helper()
			time.Sleep(90 * time.Second)
			var got []string
			for _, a := range n.alerts("hq") {
				got = append(got, a.GetMessage())
			}
			slices.Sort(got)
			if !slices.Equal(got, want) {
				n.Fatalf("HQ has %q", got)
			}
		}
		setRules(`["/**", "configure"]`)
		n.create("carol@berlin", "/maintenance/weekly", "maintenance", "paths=/devices/*", "at=02:00", "duration=1h")
		n.create("carol@berlin", "/maintenance/over", "maintenance", "paths=/devices/sim", inMinutes(1))
		n.create("carol@berlin", "/reports/monthly", "availability-report", "schedule=@monthly")
		n.create("carol@berlin", "/reports/saved", "availability-report")
		n.create("carol@berlin", "/tasks/monthly", "task", "script=pass", "schedule=@monthly")
		n.create("carol@berlin", "/tasks/manual", "task", "script=pass")
		expect()

		setRules(`["/alerts/*/devices/sim/**", "operate"], ["/**", "view"]`)
		expect()
		setRules(`["/**", "view"]`)
		expect("/maintenance/weekly does not work: its author may not operate the alerts of /devices/*")
		if found := n.invoke("berlin", "/system", "doctor").String(); !strings.Contains(found, "/maintenance/weekly does not work") || strings.Contains(found, "/maintenance/over") {
			n.Errorf("doctor finds %s", found)
		}

		n.set("berlin", "/alerts/author-left:enabled", "false")
		n.set("berlin", "/users/carol:enabled", "false")
		const gone = " does not work: its author was removed or disabled, or may no longer see it"
		expect("/maintenance/weekly does not work: its author may not operate the alerts of /devices/*", "/tasks/monthly"+gone)
		n.authored("berlin", "stop", "carol")
		expect("/maintenance/weekly does not work: its author may not operate the alerts of /devices/*", "/reports/monthly"+gone, "/tasks/monthly"+gone)

		n.set("berlin", "/maintenance/weekly:comment", "ours now")
		n.set("berlin", "/reports/monthly:format", "csv")
		n.set("berlin", "/tasks/monthly:enabled", "false")
		expect()
	})
}

func TestWindowsOfConfinedAuthorsAreNoAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.setRelatedRule("hq", "local", berlinAtHQ+"/devices/sim/**")
		n.create("local@hq", "/maintenance/sim", "maintenance", "paths="+berlinAtHQ+"/devices/sim", farAhead)
		n.create("local@hq", berlinAtHQ+"/maintenance/sim", "maintenance", "paths=/devices/sim", farAhead)
		n.expect(2*time.Minute, "hq")
		n.restart("berlin")
		n.expect(2*time.Minute, "hq")
	})
}

func TestRuleWithoutAMessageRaisesAnAlertWithOne(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/rules/guesses", "rule", `when=message == "wrong password"`, "by=source", "count=2", "log=alert")
		time.Sleep(5 * time.Second)
		n.emit("event", "/devices/sim", "gate", "wrong password")
		n.emit("event", "/devices/sim", "gate", "wrong password")
		n.expect(10*time.Second, "hq", "2 matching events within 1m0s (source gate) [2 times]")
	})
}
