package server

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"
)

func TestHeavyShortGapBlindsNoAlertOrTask(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "plant")
	createFromText(t, n.Node, "/devices/pump", "simulator", "poll_interval=100ms")
	waitForAnswer(t, n.Node, "count(setpoint)", time.Now, "1")
	n.stop()
	n.start("plant")
	const latest = "last_over_time(setpoint[1h])"
	waitForAnswer(t, n.Node, "count("+latest+")", time.Now, "1 node-stopped")
	createFromText(t, n.Node, "/alerts/plain", "alert", "query="+latest+" > 80", "every=1s")
	createFromText(t, n.Node, "/alerts/total", "alert", "query=sum("+latest+") > 80", "every=1s")
	createFromText(t, n.Node, "/models/m", "model", `formulas=latest = promql("`+latest+`")`, "interval=100ms")
	createFromText(t, n.Node, "/alerts/modelled", "alert", "watch=/models/m:latest", "when=value > 80")

	n.set("/devices/pump", "setpoint", model.Float64(90))
	for _, name := range []string{"plain", "total", "modelled"} {
		waittest.Until(t, name+" is raised", func() bool { return n.alertsOf(name, "(from incomplete data)") })
	}
	n.set("/devices/pump", "setpoint", model.Float64(10))
	waittest.Until(t, "the alerts on queries clear", func() bool { return !n.alertsOf("plain", "") && !n.alertsOf("total", "") })
	n.waits("/models/m:latest", is("10 uncertain"))
	if !n.alertsOf("modelled", "") {
		t.Error("an uncertain value has cleared an alert")
	}

	admin := taskUser{t: t, node: n.Node, who: administrator}
	admin.create("/tasks/t", "task", "script=pass")
	admin.expect("ok [10.0,false,true]", "/tasks/t", "test", `script=r = query("`+latest+`")[0]; result = [r.value, r.good, "node-stopped" in r.reason]`)
	admin.expect("ok true", "/tasks/t", "test", `script=result = query("setpoint", strict=True)[0].good`)
	admin.expect("lacks samples", "/tasks/t", "test", `script=query("`+latest+`", strict=True)`)
}

func TestHeavyChartOfADarkSiteSurvivesARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	createFromText(t, site.Node, "/devices/sim", "simulator", "poll_interval=100ms")
	linkUp(site, hq, "site", "/site", "view")
	samples := func() int { return strings.Count(chartOf(t, hq.Node, "/site/devices/sim:polls"), "good") }
	before := 0
	// How often HQ looks at its tree depends on the load, so the site goes dark until that was enough.
	waittest.Until(t, "the chart has a line", func() bool {
		polls := len(pastOf(t, site.Node, "/devices/sim", "polls", time.Now(), 0).Points)
		waittest.Until(t, "the site has polled on", func() bool {
			return len(pastOf(t, site.Node, "/devices/sim", "polls", time.Now(), 0).Points) > polls+40
		})
		site.stop()
		hq.waits("/site/devices/sim:all_bool", func(v string) bool { return strings.Contains(v, "stale") })
		if before = samples(); before < 4 {
			site.start("site")
			hq.waits("/site/devices/sim:all_bool", is("true good"))
		}
		return before >= 4
	})
	hq.stop()
	hq.start("hq")
	waittest.Until(t, "the chart is back", func() bool { return hq.has("/site/devices/sim") && samples() >= before-1 })
	if chart := chartOf(t, hq.Node, "/site/devices/sim:polls"); !strings.HasSuffix(chart, "gap") {
		t.Errorf("its last value looks current: %s", chart)
	}
}

// chartOf returns the qualities of the samples that a chart shows.
func chartOf(t *testing.T, n *Node, address string) string {
	t.Helper()
	got, err := n.history.History(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.HistoryRequest{Address: address})
	if err != nil {
		t.Fatal(err)
	}
	var qualities []string
	for _, s := range got.GetSamples() {
		qualities = append(qualities, s.GetQuality())
	}
	return strings.Join(qualities, " ")
}
