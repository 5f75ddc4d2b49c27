package trials

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// TestHeavyRestartsPageNobody kills each node of a network with 300 open alerts in turn, once, or
// ten times with TRIALS=full. Every alert must keep its path, and be paged once and never ended.
func TestHeavyRestartsPageNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const sites, alerts = 8, 300
	hook := newHookReceiver(t, nil)
	nodes, links, names := "", "", []string{"hq"}
	for site := range sites {
		name := fmt.Sprint("site", site)
		// The input is a setting, because a simulator that is killed forgets its setpoint.
		nodes += fmt.Sprintf("  %s:\n    contexts:\n      /alerts/hot: {kind: alert, watch: '/devices/*:setpoint', when: settings.step > 80, message: '{node} {name}'}\n    devices:\n", name)
		for device := site; device < alerts; device += sites {
			nodes += fmt.Sprintf("      /devices/pump%d: {kind: simulator, points: 0, poll_interval: 2s, step: 90}\n", device/sites)
		}
		links += fmt.Sprintf("  - {provider: %s, consumer: hq, dials: provider, export: {paths: ['/**'], right: operate}, mount: /sites/%[1]s}\n", name)
		names = append(names, name)
	}
	n := start(t, fmt.Sprintf(`network: trial
nodes:
  hq:
    contexts:
      /channels/ops: {kind: webhook, url: "%s/ops"}
      /routes/sites: {kind: route, channel: /channels/ops, paths: "/sites/**"}
%slinks:
%s`, hook.URL, nodes, links), nil)

	rightPath := func(path, message string) {
		if site, pump, _ := strings.Cut(message, " "); path != "/sites/"+site+"/devices/"+pump {
			t.Fatalf("the alert of %s is at %s", message, path)
		}
	}
	allKnown := func() bool {
		page, err := n.at("hq").Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{})
		known := 0
		for _, a := range page.GetAlerts() {
			if strings.HasSuffix(a.GetDefinition(), "/alerts/hot") {
				rightPath(a.GetPath(), a.GetMessage())
				if a.GetActive() && !a.GetUnknown() {
					known++
				}
			}
		}
		return err == nil && known == alerts
	}
	pages := func() (paged map[string]int, others map[string]int) {
		paged, others = map[string]int{}, map[string]int{}
		seen := map[string]bool{} // a repeat after a crash has the same ID
		for _, call := range hook.at("/ops") {
			for i := 0; i < len(call.Alerts) && !seen[call.ID]; i++ {
				a := call.Alerts[i]
				if !strings.HasSuffix(a.Definition, "/alerts/hot") {
					others[call.Event+" "+a.Definition]++
					continue
				}
				rightPath(a.Path, a.Message)
				if call.Event == "raised" {
					paged[a.Path]++
				} else {
					others[call.Event]++
				}
			}
			seen[call.ID] = true
		}
		return paged, others
	}
	n.until("all are paged", alertDeadline, func() bool { paged, _ := pages(); return len(paged) == alerts && allKnown() })
	rounds := 1
	if os.Getenv("TRIALS") == "full" {
		rounds = 10
	}
	for range rounds {
		for _, node := range names {
			n.kill(n.pid(node))
			n.restart(node)
			n.until(node+" is back with all alerts", alertDeadline, allKnown)
		}
	}
	// What the restarts might have caused is sent before the end of this alert, which is in the same group.
	for _, site := range names[1:] {
		n.setText(site, "/devices/pump0:step", "1")
	}
	n.until("the real recoveries are sent", time.Minute, func() bool { _, others := pages(); return others["resolved"] >= sites })
	paged, others := pages()
	for path, count := range paged {
		if count != 1 {
			t.Errorf("%s was paged %d times", path, count)
		}
	}
	// A reminder rightly follows an outage that was long enough to be reported.
	if others["resolved"] != sites || others["withdrawn"] > 0 || others["reminder"] > 0 && others["raised /alerts/link-down"] == 0 {
		t.Errorf("besides the pages, the receiver got %v", others)
	}
	t.Logf("%d restarts; besides %d pages, the receiver got %v", rounds*len(names), len(paged), others)
}
