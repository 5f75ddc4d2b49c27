package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func (n *alertNetwork) push(device, payload string) {
	n.Helper()
	_, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: device, Function: "push", Texts: map[string]string{"payload": payload}})
	n.must(err)
}

func TestRestartIsNoSignOfLife(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/tank", "push", "stale_after=20s", "offline_after=1m", "poll_interval=2s", "timeout=1s")
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.expect(80*time.Second, "berlin", "tank is down")
		n.restart("berlin")
		n.expect(30*time.Second, "berlin", "tank is down")

		// More time to report is no sign of life either.
		n.set("berlin", "/devices/tank:offline_after", "10m")
		n.expect(30*time.Second, "berlin", "tank is down [unknown]")
		n.set("berlin", "/devices/tank:offline_after", "1m")
		n.expect(70*time.Second, "berlin", "tank is down")
		n.push("/devices/tank", `{"level": 1}`)
		n.expect(5*time.Second, "berlin", "tank is down [cleared]")
		id := n.expect(80*time.Second, "berlin", "tank is down")[0].GetId()
		n.set("berlin", "/devices/tank:enabled", "false")
		n.expect(2*time.Second, "berlin")
		if !strings.Contains(n.timeline("berlin", id), "withdrawn tank was disabled") {
			n.Errorf("the timeline is %s", n.timeline("berlin", id))
		}
	})
}

func TestTimersPauseWhileTheNodeIsDown(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/tank", "push", "stale_after=1h", "offline_after=0s")
		n.push("/devices/tank", `{"level": 1}`)
		n.create("berlin", "/alerts/hot", "alert", "watch="+setpoint, "when=settings.step > 80", "delay=100s", "message=hot")
		n.create("berlin", "/alerts/silent", "alert", "watch=/devices/tank/values:level", "when=value > 80", "missing_for=120s")
		n.create("berlin", "/alerts/door", "alert", "log=event", `when=message == "open"`, "clear_after=140s", "close_after=0s", "severity=error")
		n.set("berlin", "/devices/sim:step", "90")
		n.emit("event", "/devices/sim", "door", "open")
		for range 3 {
			n.expect(30*time.Second, "berlin", "open")
			n.must(n.Kill("berlin"))
			time.Sleep(2 * time.Minute)
			n.restart("berlin")
		}
		n.expect(5*time.Second, "berlin", "open")
		n.expect(15*time.Second, "berlin", "open", "hot")
		const silent = "no data from /devices/tank/values:level for 2m0s"
		n.expect(20*time.Second, "berlin", "open", silent, "hot")
		a := n.expect(20*time.Second, "berlin", silent, "hot")[0]

		_, err := n.act("berlin", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge"})
		n.must(err)
		n.push("/devices/tank", `{"level": 95}`) // the acknowledgement was of the silence
		n.expect(time.Second, "berlin", "/devices/tank/values:level is 95", "hot")
	})
}

func TestQueryRecoversOnlyOnData(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/a", "push", "stale_after=1h")
		n.create("berlin", "/devices/b", "push", "stale_after=1h")
		for _, c := range [][2]string{{"sum", "sum(t) > 100"}, {"mean", `avg_over_time(t{path="/devices/a/values"}[20s]) > 50`}, {"count", "count(t > 50) > 1"}} {
			severity := map[string]string{"sum": "critical", "mean": "error", "count": "warning"}[c[0]]
			n.create("berlin", "/alerts/"+c[0], "alert", "query="+c[1], "every=2s", "message="+c[0], "severity="+severity, "close_after=0s")
		}
		n.push("/devices/a", `{"t": 60}`)
		n.push("/devices/b", `{"t": 60}`)
		n.expect(5*time.Second, "berlin", "sum", "mean", "count")
		n.push("/devices/b", `{"t": null}`)
		n.expect(30*time.Second, "berlin", "sum [unknown]", "mean [unknown]", "count [unknown]")
		n.push("/devices/a", `{"t": 10}`)
		n.expect(5*time.Second, "berlin", "sum [unknown]", "count [unknown]")
		n.push("/devices/b", `{"t": 10}`)
		n.expect(5*time.Second, "berlin")

		n.push("/devices/b", `{"t": 200}`)
		id := n.expect(5*time.Second, "berlin", "sum")[0].GetId()
		_, err := n.at("berlin").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/devices/b"})
		n.must(err)
		n.expect(5*time.Second, "berlin")
		if !strings.Contains(n.timeline("berlin", id), "withdrawn a variable") {
			n.Errorf("the timeline is %s", n.timeline("berlin", id))
		}
	})
}

func TestFlappingEventsAreOneAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/alerts/port", "alert", "log=event", `when=message == "down"`, `clear=message == "up"`, "flap_count=3", "flap_window=1m", "close_after=0s")
		for range 20 {
			n.emit("event", "/devices/sim", "port1", "down")
			time.Sleep(time.Second)
			n.emit("event", "/devices/sim", "port1", "up")
			time.Sleep(time.Second)
		}
		n.expect(20*time.Second, "berlin", "down [18 times]")
		n.restart("berlin")
		n.expect(30*time.Second, "berlin", "down [18 times]")
		n.expect(20*time.Second, "berlin")
	})
}

func TestLateAcknowledgementDoesNotCoverWorse(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		a := n.expect(time.Second, "hq", "hot")[0]
		n.Cut("berlin", "north")
		time.Sleep(10 * time.Second)
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge"})
		n.must(err)
		n.set("berlin", "/alerts/hot:severity", "critical")
		n.Heal("berlin", "north")
		if a = n.expect(2*time.Minute, "hq", "hot")[0]; a.GetSeverity() != "critical" || a.GetWorsened() != 1 {
			n.Errorf("HQ has %v", a)
		}
	})
}

func TestUserOfASiteSeesThatItIsUnreachable(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		n.expect(time.Second, "local@hq", "hot")
		n.Cut("berlin", "north")
		n.expect(30*time.Second, "local@hq", "the link to berlin is down [affects 1]", "hot [unknown] [root-cause]")
		n.expect(0, "stranger@hq")
		if _, err := n.act("local@hq", &apiv1.ActOnAlertRequest{Id: n.alerts("local@hq")[0].GetId(), Action: "acknowledge"}); !strings.Contains(fmt.Sprint(err), "ask for the right operate") {
			n.Errorf("acknowledging it gives %v", err)
		}
		n.expect(0, "unlinked@hq", "hot [unknown]") // a cause that a rule hides suppresses nothing
		page, err := n.at("hq").Alerts.ListAlerts(n.Context(), &apiv1.ListAlertsRequest{Path: berlinAtHQ})
		if err != nil || page.GetTotal() != 2 {
			n.Errorf("the site's alerts are %v, %v", page, err)
		}
	})
}

func TestRouteThatMatchesNothingIsAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	receiver := newTold(t)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("hq", "/alerts/route-failing:message", "{name} is broken")
		n.create("hq", "/channels/ops", "webhook", "url="+receiver.URL)
		for name, selects := range map[string]string{"site": "paths=" + berlinAtHQ, "typo": "paths=" + berlinAtHQ + "/devcies/**"} {
			n.create("hq", "/routes/"+name, "route", "channel=/channels/ops", selects, "tags=env!=test")
		}
		n.expect(6*time.Minute, "hq", "typo is broken")
		findings, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: "doctor"})
		n.must(err)
		for _, want := range []string{"/routes/typo is failing: it can match no alert", "no route on this node takes the active alerts on /routes/typo"} {
			if !strings.Contains(fmt.Sprint(findings), want) {
				n.Errorf("doctor does not say %q: %v", want, findings)
			}
		}
		n.set("hq", "/routes/typo:paths", berlinAtHQ+"/devices/*")
		n.expect(5*time.Second, "hq")
		n.set("hq", "/channels/ops:enabled", "false")
		time.Sleep(2 * time.Second)
		if n.get("hq", "/routes/site:detail") != "its channels are disabled" {
			n.Error("a route without a working channel looks well")
		}
	})
}
