package server

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/federation/replication"
	"banyan/store/eventlog"
)

func TestHeavyAlertsSinkGetsEveryTransitionOfASite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, north, site, dir := makeNode(t, "hq"), makeNode(t, "north"), makeNode(t, "site"), t.TempDir()
	createFromText(t, site.Node, "/devices/sim", "simulator", "points=1", "poll_interval=1h")
	createFromText(t, site.Node, "/alerts/hot", "alert", "watch=/devices/sim:setpoint", "when=value > 80", "severity=critical")
	linkUp(north, hq, "north", "/north", "view")
	linkUp(site, north, "site", "/site", "view")
	hq.waits("/north/site/devices/sim:all_bool", is("true good"))
	heat := func(v float64) {
		site.set("/devices/sim", "setpoint", model.Float64(v))
		site.until("the alert follows", func() bool { return site.alertsOf("hot", "") == (v > 80) })
	}
	wishOf := func(n *linkedNode) (wish eventlog.Wish) {
		n.peers.Links.Settle(t.Context())
		for _, r := range *n.peers.Copies.Shown.Load() {
			wish = r.Logs[model.LogEvent].Wish
		}
		return wish
	}

	// What happened before there was a sink is fetched afterwards.
	site.drips("/devices/sim", model.SeverityInfo)
	heat(91)
	heat(1)
	hq.until("the raise is copied", func() bool { return hq.messagesNamed("alert_raised", model.LogEvent, nil) != "" })
	if wish := wishOf(north); wish.Where != "" {
		t.Errorf("without a sink, the filter is %v", wish)
	}
	createFromText(t, hq.Node, "/sinks/alerts", "parquet-sink", "directory="+dir, "every=100ms", "data=alerts", "path=/north/site/alerts/hot")
	columns := []string{"node", "transition"}
	waitForRows(t, dir, "alerts", columns, "site raised", "site cleared")

	address := north.LinksAddress()
	widened := wishOf(north)
	north.stop()
	heat(92)
	north.startAt("north", address)
	if wish := wishOf(north); wish != widened {
		t.Errorf("after a restart, the filter is %v", wish)
	}
	waitForSink(t, hq.Node, "alerts", "sent", "4")
	hq.set("/mounts/north", replication.SettingCopyWhere, model.String(`name != "trap" // too many`))
	heat(2)
	waitForRows(t, dir, "alerts", columns, "site raised", "site cleared", "site closed", "site raised", "site cleared")

	page, err := hq.logs.All[model.LogEvent].Kept.Read(t.Context(), eventlog.Query{Wanted: func(e *model.KeptEvent) bool {
		return e.Origin != hq.env().ID && e.Severity < model.SeverityWarning && !subjects.MayHaveSubject(e.Name)
	}})
	if err != nil || len(page.Events) > 0 {
		t.Errorf("other info events were copied: %v, %v", page.Events, err)
	}
}

func TestHeavyAlertsOfAHiddenDeviceReachNoSinkOrTask(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, dir := startNode(t), t.TempDir()
	n.simulator("/devices/open")
	n.simulator("/devices/closed")
	bob := taskUser{t, n.Node, n.user("bob", rule("/devices/closed/**", model.RightNone), rule("/**", model.RightAdminister))}
	for _, data := range []string{"alerts", "events"} {
		createFromText(t, n.Node, "/sinks/"+data, "parquet-sink", "directory="+dir, "data="+data, "path=/alerts/hot", `where=name in ["alert_raised", "alert_cleared"]`)
		bob.set("/sinks/"+data, "every", model.Duration(100*time.Millisecond))
	}
	const script = `script=if "/devices/open" not in trigger.text: fail(trigger.text)`
	bob.create("/tasks/alert", "task", script, "on_alert=/alerts/hot", "on_alert_clear=/alerts/hot")
	bob.create("/tasks/event", "task", script, `on_event=path == "/alerts/hot" && name in ["alert_raised", "alert_cleared"]`)
	createFromText(t, n.Node, "/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 80", "message={path}")

	for i, v := range []float64{91, 1} {
		for _, device := range []string{"/devices/closed", "/devices/open"} {
			n.must(setRequest(device, "setpoint", model.Float64(v)))
			waittest.Until(t, "the alert follows", func() bool { return (&linkedNode{Node: n.Node}).alertsOf("hot", device) == (v > 80) })
		}
		bob.awaitValue("/tasks/alert", "succeeded_total", fmt.Sprint(i+1, " good"))
	}

	waitForRows(t, dir, "alerts", []string{"transition", "subject"}, "raised /devices/open", "cleared /devices/open")
	waitForRows(t, dir, "events", []string{"message"}, "/devices/open", "cleared: /devices/open")
	bob.await("/tasks/alert", "2/ok/alert/1 1/ok/alert/1")
	bob.await("/tasks/event", "2/ok/event/1 1/ok/event/1")
}

func TestSinkCountsTheLastEventsOfARemovedContext(t *testing.T) {
	t.Parallel()
	n := startNode(t)
	bob := taskUser{t, n.Node, n.user("bob", rule("/sinks/**", model.RightAdminister), rule("/*/open", model.RightView))}
	createFromText(t, n.Node, "/sinks/out", "parquet-sink", "directory="+t.TempDir(), "enabled=false")
	bob.set("/sinks/out", "where", model.String(`message == "last words"`))
	for path, kind := range map[string]string{"/notes/closed": "folder", "/notes/open": "folder", "/devices/closed": "simulator", "/devices/open": "simulator"} {
		n.ok(n.token, "create "+path+" "+kind)
		n.happens(path, "last words", "info")
		n.ok(n.token, "remove "+path)
	}

	// A removed device's events are still visible at its last path.
	bob.set("/sinks/out", "enabled", model.Bool(true))
	waitForSink(t, n.Node, "out", "dropped", "1")
	waitForSink(t, n.Node, "out", "sent", "1")
}
