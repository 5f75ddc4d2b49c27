package server

import (
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/access"
	"banyan/internal/doctor"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/timeseries/query"
	"banyan/store"
)

// sendBurst creates /devices/m, and sends it the amounts 1 to 5 for one time.
func sendBurst(t *testing.T, n *Node, at time.Time) {
	t.Helper()
	createFromText(t, n, "/profiles/logger", "device-profile", "source="+loggerProfile("unit: kg"))
	createFromText(t, n, "/devices/m", "push", "profile=logger")
	for amount := 1; amount <= 5; amount++ {
		sendAmounts(t, n, "/devices/m", amount, at)
	}
}

func TestSumOverReadingsOfOneTimeWarns(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := startNode(t), makeNode(t, "site")
	createFromText(t, site.Node, "/history/old", "history-policy", "retention=30d") // it does not decide
	at := loggerDay.Add(time.Hour)
	sendBurst(t, site.Node, at)
	linkUp(site, &linkedNode{Node: hq.Node, t: t}, "site", "/site", "view")

	expect := func(warns bool) {
		t.Helper()
		for _, n := range []*Node{site.Node, hq.Node} {
			for _, text := range []string{"sum_over_time(amount[1m])", "sum(sum_over_time(amount[1m]))"} {
				waitForAmount(t, n, text, at.Add(time.Second), "15")
				answer := queryAt(t, n, administrator, text, at.Add(time.Second))
				warnings := strings.Join(answer.GetWarnings(), "\n")
				if strings.Contains(warnings, "history-policy with same_time=replace") != warns || answer.GetIncomplete() {
					t.Errorf("%s at %s: incomplete is %t, and the warnings are %q", text, n.cfg.File.Name, answer.GetIncomplete(), warnings)
				}
			}
		}

		_, report := hq.report(hq.token, "format=html", "type=consumption", "paths=/site/devices/m", "variables=amount", "meter_type=interval-end",
			"timezone=UTC", "period="+loggerDay.Format(time.DateOnly))
		if strings.Contains(report, "share a time") != warns {
			t.Errorf("the report is %s", report)
		}
	}
	expect(true)
	if got := queryAt(t, hq.Node, administrator, "max_over_time(amount[1m])", at.Add(time.Second)).GetWarnings(); len(got) > 0 {
		t.Errorf("a maximum has the warnings %q", got)
	}

	site.set("/history/old", "same_time", model.String("keep"))
	expect(false)

	site.set("/history/old", "same_time", model.String("replace"))
	later := at.Add(2 * time.Minute) // while the burst still holds, so that no gap lies between
	for _, amount := range []int{10, 11} {
		sendAmounts(t, site.Node, "/devices/m", amount, later)
	}
	waitForAmount(t, site.Node, "sum_over_time(amount[1m])", later.Add(time.Second), "11")
}

func TestSenderThatReplacesItsReadingsRaisesAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	n.set("/alerts/history-overwritten", "delay", model.Duration(0))
	createFromText(t, n.Node, "/history/totals", "history-policy", "same_time=replace")
	at := time.Now().Add(-time.Hour)
	sendBurst(t, n.Node, at)
	waitForAmount(t, n.Node, "sum_over_time(amount[1m])", at.Add(time.Second), "5")

	n.until("the alert names the setting", func() bool { return n.alertsOf("history-overwritten", "same_time=keep") })
	if n.alertsOf("history-overwritten", "/devices/m") {
		t.Error("the alert names a device to all who may see /system")
	}
	isNamed := func(to access.Principal) bool {
		return slices.ContainsFunc(n.system.Examine(t.Context(), to), func(f doctor.Finding) bool { return strings.Contains(f.Detail, "/devices/m:amount") })
	}
	if !isNamed(administrator) || isNamed(n.confinedUser("keeper", rule("/system/**", model.RightAdminister))) {
		t.Error("doctor must name the variable to those who may see it, and to nobody else")
	}

	n.set("/history/totals", "expect_corrections", model.Bool(true))
	n.until("the alert clears", func() bool { return !n.alertsOf("history-overwritten", "") })
}

func TestNewAlertStartsNoTaskAfterAnUpgrade(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeUpgradedNode(t, "site", "0.4.0", store.Remove{Target: store.At(model.MustPath("/alerts/history-overwritten"))})
	createFromText(t, n.Node, "/tasks/any", "task", "on_alert=/alerts/**", "script=pass")
	n.set("/alerts/history-overwritten", "delay", model.Duration(0))
	createFromText(t, n.Node, "/history/totals", "history-policy", "same_time=replace")
	sendBurst(t, n.Node, time.Now().Add(-time.Second))
	n.until("the new alert is raised", func() bool { return n.alertsOf("history-overwritten", "same_time=keep") })

	// Alerts start runs in order, so a run for the new one would come first.
	createFromText(t, n.Node, "/alerts/heavy", "alert", "watch=/devices/m:amount", "when=value > 0")
	n.until("the other alert is raised", func() bool { return n.alertsOf("heavy", "") })
	runs := func() (rows [][]model.Value) { return n.call("/tasks/any", "runs")["runs"].Table().Rows }
	n.until("the other alert starts a run", func() bool { return len(runs()) > 0 })
	time.Sleep(time.Second)
	if len(runs()) != 1 {
		t.Errorf("the task has the runs %v", runs())
	}
}

func TestSameTimeWarningOutlastsSamplesAndReachesCopiesAndAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	at := loggerDay.Add(time.Hour)
	sendBurst(t, site.Node, at)
	createFromText(t, site.Node, "/history/coarse", "history-policy", "paths=/devices/kept", "same_time=keep")
	createFromText(t, site.Node, "/devices/kept", "push", "profile=logger")
	for amount := 1; amount <= 5; amount++ {
		sendAmounts(t, site.Node, "/devices/kept", amount, at)
	}
	sendAmounts(t, site.Node, "/devices/m", 7, at.Add(48*time.Hour))
	linkUp(site, hq, "site", "/site", "view")
	warns := func(n *Node, device string, until time.Time) bool {
		answer := queryAt(t, n, administrator, `sum_over_time(amount{path=~".*/`+device+`"}[2h])`, until)
		return len(answer.GetSeries()) == 1 && slices.ContainsFunc(answer.GetWarnings(), query.IsSameTime)
	}
	expect := func(when string, n *Node) {
		t.Helper()
		waittest.Until(t, when+", the sum warns", func() bool { return warns(n, "m", at.Add(time.Hour)) })
		if warns(n, "kept", at.Add(time.Hour)) || warns(n, "m", at.Add(49*time.Hour)) {
			t.Errorf("%s, a sum warns without cause", when)
		}
	}

	createFromText(t, site.Node, "/alerts/much", "alert", "query=sum_over_time(amount[30d]) > 1000", "every=1s")
	site.waits("/alerts/much:warning", func(v string) bool { return strings.Contains(v, "share a time") })

	createFromText(t, hq.Node, "/history/copy", "history-copy", "variables=amount", "every=100ms")
	waitComplete(t, hq.Node, "/history/copy", time.Now())
	createFromText(t, site.Node, "/history/short", "history-policy", "retention=1h")
	waittest.Until(t, "the samples have expired", func() bool {
		return queryAt(t, site.Node, administrator, `sum_over_time(amount{path="/devices/m"}[2h])`, at.Add(time.Hour)).GetEstimated()
	})
	site.stop()
	hq.stop()
	hq.start("hq")
	expect("from the copy", hq.Node)
	site.start("site")
	expect("from rollups", site.Node)
}

func TestModelsPassOnTheSameTimeWarning(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "site")
	sendBurst(t, n.Node, time.Now().Add(-time.Minute))
	createFromText(t, n.Node, "/models/sum", "model", `formulas=total = promql("sum_over_time(amount[1h])")`, "interval=100ms")
	createFromText(t, n.Node, "/models/named", "model", `formulas=warning = promql("sum_over_time(amount[1h])")`, "interval=100ms")
	createFromText(t, n.Node, "/metrics/rules", "metrics-receiver")
	createFromText(t, n.Node, "/models/rules", "model", "records=name,query,labels\ntotal,sum(sum_over_time(amount[1h])),\n", "receiver=/metrics/rules", "interval=1s")
	for _, path := range []string{"/models/sum", "/models/rules"} {
		n.waits(path+":warning", func(v string) bool { return strings.Contains(v, "share a time") })
		n.waits(path+":problem", func(v string) bool { return v == " good" })
	}
	n.waits("/models/named:warning", func(v string) bool { return v == "15 good" })

	createFromText(t, n.Node, "/history/coarse", "history-policy", "same_time=keep")
	for _, path := range []string{"/models/sum", "/models/rules"} {
		n.waits(path+":warning", func(v string) bool { return v == " good" })
	}
}
