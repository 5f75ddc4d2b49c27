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
	"banyan/proto/apiv1/apiv1connect"
	"banyan/topologies/internal/refsite"
)

// listed returns the paths of all contexts that a place shows, one on each line.
func (n *alertNetwork) listed(place string) string {
	n.Helper()
	var paths []string
	for todo := []string{"/"}; len(todo) > 0; todo = todo[1:] {
		page, err := n.at(place).Tree.List(n.Context(), &apiv1.ListRequest{Path: todo[0]})
		n.must(err)
		for _, e := range page.GetEntries() {
			paths, todo = append(paths, e.GetPath()), append(todo, e.GetPath())
		}
	}
	return strings.Join(paths, "\n")
}

func (n *alertNetwork) closedAt(place string) []*apiv1.AlertOccurrence {
	n.Helper()
	return n.summaryOf(place, &apiv1.GetAlertStatsRequest{List: "closed"}).GetSummary().GetAlerts()
}

func (n *alertNetwork) sitesAt(place string) []*apiv1.SiteStatus {
	n.Helper()
	c := n.at(place)
	status, err := callAPI(n.Context(), c, apiv1connect.NewStatusServiceClient(c.http, c.url).Status, &apiv1.StatusRequest{})
	n.must(err)
	return status.GetSites()
}

// expectLeftOut checks that the list, the statistics, the status and the tree all say so, or none does.
func (n *alertNetwork) expectLeftOut(place string, want bool) {
	n.Helper()
	page, err := n.at(place).Alerts.ListAlerts(n.Context(), &apiv1.ListAlertsRequest{})
	n.must(err)
	top, err := n.at(place).Tree.List(n.Context(), &apiv1.ListRequest{Path: "/"})
	n.must(err)
	got := []bool{
		len(page.GetLeftOut()) > 0, n.summaryOf(place, &apiv1.GetAlertStatsRequest{}).GetRestricted(),
		slices.ContainsFunc(n.sitesAt(place), (*apiv1.SiteStatus).GetAlertsLeftOut),
		slices.ContainsFunc(top.GetEntries(), (*apiv1.Entry).GetAlertsLeftOut),
	}
	if slices.Contains(got, !want) {
		n.Errorf("%s says that alerts are left out: %v, want %v", place, got, want)
	}
}

// relate narrows a node's export to some paths and what is about them.
func (n *alertNetwork) relate(node, export, paths string) {
	n.set(node, export+":paths", paths)
	n.set(node, export+":related", "true")
	time.Sleep(10 * time.Second)
}

func (n *alertNetwork) setRelatedRule(node, user, pattern string) {
	n.set(node, "/users/"+user+":rules", fmt.Sprintf(`{"columns": [{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"},
		{"name": "related", "type": "bool"}], "rows": [[%q, "operate", true]]}`, pattern))
}

const farAhead = "until=2099-01-01T00:00:00Z"

// X13: wherever the restriction to one device stands, its alert, the transitions and its window are
// visible, and nothing of another device is.
func TestWhatIsAboutADeviceFollowsIt(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/hidden: {kind: simulator, poll_interval: 2s}", func(n *alertNetwork) {
		n.create("berlin", "/alerts/hall/hot", "alert", "watch=/devices/*:setpoint", "when=value > 80", "message=hot", "close_after=0s")
		for _, device := range []string{"sim", "hidden"} {
			n.create("berlin", "/maintenance/"+device, "maintenance", "paths=/devices/"+device, "enabled=false", farAhead)
			for _, value := range []string{"91", "0", "91"} {
				n.set("berlin", "/devices/"+device+":setpoint", value)
				time.Sleep(3 * time.Second)
			}
		}
		n.setRelatedRule("berlin", "carol", "/devices/sim/**")
		n.setRelatedRule("hq", "local", berlinAtHQ+"/devices/sim/**")
		for _, place := range []string{"carol@berlin", "local@hq", "partial@hq"} {
			n.expectOnlySim(place)
		}

		n.create("berlin", "/alerts/hidden", "alert", "watch=/devices/hidden:setpoint", "when=false")
		n.set("north", "/exports/hq:related", "false")
		n.set("north", "/exports/hq:paths", "/sites/berlin/devices/sim/**")
		n.expect(10*time.Second, "hq")
		n.expectLeftOut("hq", true)
		n.relate("north", "/exports/hq", "/sites/berlin/devices/sim/**")
		n.expectOnlySim("hq")
		n.relate("berlin", "/exports/north", "/devices/sim/**")
		n.expectOnlySim("north")
		n.expectOnlySim("hq")

		n.set("berlin", "/maintenance/sim:paths", "/devices/sim, /devices/hidden")
		time.Sleep(2 * time.Second)
		if strings.Contains(n.listed("hq"), "/maintenance/sim") {
			n.Error("a window that has come to name a hidden device is still at hq")
		}
	})
}

func (n *alertNetwork) expectOnlySim(place string) {
	n.Helper()
	n.expect(0, place, "hot")
	n.expectLeftOut(place, false)
	if closed := n.closedAt(place); len(closed) != 1 || !strings.Contains(closed[0].String(), "/devices/sim") {
		n.Errorf("%s has the closed alerts %v", place, closed)
	}
	if paths := n.listed(place); strings.Contains(paths, "hidden") || !strings.Contains(paths, "/maintenance/sim") || !strings.Contains(paths, "/checks") {
		n.Errorf("%s lists\n%s", place, paths)
	}

	found, err := n.at(place).Events.Search(n.Context(), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Text: "hot"}})
	n.must(err)
	if text := found.String(); strings.Contains(text, "hidden") || strings.Count(text, "alert_raised") != 2 {
		n.Errorf("%s finds %s", place, text)
	}
	counted, err := n.at(place).Events.Count(n.Context(), &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "alert_raised"}})
	n.must(err)
	if counted.GetTotal() != 2 {
		n.Errorf("%s counts %v", place, counted)
	}
}

// A provider that has restarted no longer knows what a removed window was about.
func TestHeavyRemovedWindowGoesAfterARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/maintenance/sim", "maintenance", "paths=/devices/sim", farAhead)
		n.relate("berlin", "/exports/north", "/devices/sim/**")
		time.Sleep(time.Minute)
		n.must(n.Kill("north"))
		_, err := n.at("berlin").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: "/maintenance/sim"})
		n.must(err)
		n.restart("berlin")
		n.must(n.Restart("north"))
		time.Sleep(2 * time.Minute)
		if strings.Contains(n.listed("hq"), "/maintenance/sim") {
			n.Error("hq still has the window")
		}

		n.create("berlin", "/maintenance/next", "maintenance", "paths=/devices/sim", farAhead)
		time.Sleep(time.Minute)
		n.must(n.Kill("north"))
		n.set("hq", "/mounts/north:copy_events", "error") // so that it is loaded last
		n.restart("hq")
		if !strings.Contains(n.listed("local@hq"), "/maintenance/next") {
			n.Error("a window that is loaded from a mirror is not about its site")
		}
	})
}

func TestHeavyOperatorOfOneSite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", "/exports/north:right", "operate")
		n.set("north", "/exports/hq:right", "operate")
		n.set("north", "/alerts/link-down:close_after", "0s")
		n.relate("berlin", "/exports/north", "/**")
		n.relate("north", "/exports/hq", "/sites/berlin/**")
		n.setRelatedRule("hq", "local", berlinAtHQ+"/**")
		if sites := n.sitesAt("local@hq"); len(sites) != 1 || !slices.Equal(sites[0].GetMaintenanceVia(), []string{"/regions/north"}) {
			n.Errorf("the operator has the sites %v", sites)
		}
		for root, paths := range map[string]string{"": berlinAtHQ, "/regions/north": "/sites/berlin", berlinAtHQ: "/"} {
			n.create("local@hq", root+"/maintenance/work", "maintenance", "paths="+paths, farAhead)
			q := &apiv1.CreateRequest{Path: root + "/maintenance/all", Kind: "maintenance", Texts: map[string]string{"paths": "/", "until": "2099-01-01T00:00:00Z"}}
			if _, err := n.at("local@hq").Tree.Create(n.Context(), q); (err == nil) != (root == berlinAtHQ) {
				n.Errorf("a window for all of %q: %v", root, err)
			}
		}

		n.must(n.Kill("berlin"))
		const down = "the link to berlin is down [maintenance] [affects 1]"
		n.expect(2*time.Minute, "north", down)
		_, err := n.act("local@hq", &apiv1.ActOnAlertRequest{Id: n.expect(0, "local@hq", down)[0].GetId(), Action: "acknowledge"})
		n.must(err)
		n.expect(0, "stranger@hq")

		n.must(n.Restart("berlin"))
		n.expect(2*time.Minute, "local@hq")
		if closed := fmt.Sprint(n.closedAt("local@hq")); !strings.Contains(closed, "the link to berlin is down") || !strings.Contains(closed, "local@hq") {
			n.Errorf("the operator has the closed alerts %s", closed)
		}
	})
}

// Through each export that the manual describes, a port that goes down is listed, paged, and later
// among the closed alerts.
func TestHeavyPortDownThroughEachExport(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, settings := range []string{"preset=whole-tree", "preset=alerts-only", "paths=/devices/access-001/** related=true"} {
		t.Run(settings, func(t *testing.T) {
			began, clock := time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC), &refsite.Clock{}
			clock.Set(began)
			site, err := refsite.Start(refsite.Config{Switches: 2, UPSs: 2, Now: clock.Now})
			if err != nil {
				t.Fatal(err)
			}
			defer site.Close()
			devices, mail := map[string]string{}, startMailbox(t)
			for _, d := range site.Devices() {
				if d.Name == "access-001" {
					devices[d.Name] = fmt.Sprintf("{kind: snmp, address: %q}", d.Address())
				}
			}
			synctest.Test(t, func(t *testing.T) {
				time.Sleep(time.Until(began))
				ctx, stop := context.WithCancel(t.Context())
				defer stop()
				go clock.Follow(ctx)
				w := newFaultWatch(t, devices, mail, 10*time.Second, time.Minute, 20*time.Minute)
				defer w.close()
				for _, s := range append(strings.Fields(settings), "right=operate") {
					name, text, _ := strings.Cut(s, "=")
					w.set("berlin", "/exports/hq:"+name, text)
				}
				w.await(func() bool { return w.get("berlin", "/devices/access-001:state") == "ok" })
				w.expectLeftOut("hq", false)

				w.must(site.Inject("access-001", refsite.PortDown))
				w.await(func() bool { return len(w.alerts) > 0 })
				open := w.alertNetwork.alerts("hq")
				if len(open) != 1 || len(mail.about(open[0].GetId())) != 1 {
					t.Fatalf("hq has the alerts %v and sent %v", open, mail.about(""))
				}

				_, err := w.act("hq", &apiv1.ActOnAlertRequest{Id: open[0].GetId(), Action: "acknowledge"})
				w.must(err)
				w.must(site.Repair("access-001", refsite.PortDown))
				w.await(func() bool { return len(w.alertNetwork.alerts("hq")) == 0 })
				if closed := w.closedAt("hq"); len(closed) != 1 || !strings.Contains(closed[0].String(), open[0].GetPath()) {
					t.Errorf("hq has the closed alerts %v", closed)
				}
			})
		})
	}
}

// To its consumer, a site that exports chosen devices is those devices.
func TestHeavyMaintenanceOfAPartlyExportedSite(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.relate("berlin", "/exports/north", "/devices/sim/**")
		n.create("hq", berlinAtHQ+"/maintenance/work", "maintenance", "paths=/", farAhead)
		if got := n.get("hq", berlinAtHQ+"/maintenance/work:paths"); got != "/devices/sim" {
			n.Errorf("the window covers %v", got)
		}

		n.setRelatedRule("hq", "local", berlinAtHQ+"/**")
		n.create("hq", "/alerts/central", "alert", "watch="+berlinAtHQ+"/devices/sim:setpoint", "when=true")
		time.Sleep(5 * time.Second)
		if sites := n.sitesAt("local@hq"); sites[0].GetPath() != "/" {
			n.Errorf("the operator has the sites %v", sites)
		}
	})
}

// No fault that leaves a confined user's devices unwatched passes for an all-clear.
func TestHeavyHiddenCausesGiveNoAllClear(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.expectLeftOut("local@hq", false)
		n.create("hq", "/alerts/cut-off", "alert", "watch="+berlinAtHQ+"/devices/**:state", `when=device && value == "suspended"`, "message=cut off")
		n.expectLeftOut("local@hq", true)
		n.setRelatedRule("hq", "local", berlinAtHQ+"/devices/sim/**")
		n.expectLeftOut("local@hq", false)
		expectAlert := func(text string) {
			t.Helper()
			time.Sleep(2 * time.Minute)
			if open := fmt.Sprint(n.alerts("local@hq")); !strings.Contains(open, text) || strings.Contains(open, "hidden") {
				t.Errorf("no %q in %s", text, open)
			}
		}

		n.create("hq", berlinAtHQ+"/alerts/ours", "alert", "watch=/devices/*:setpoint", "when=false")
		n.create("hq", berlinAtHQ+"/alerts/hidden", "alert", "watch=/devices/hidden:setpoint", "when=false")
		n.relate("berlin", "/exports/north", "/devices/sim/**")
		expectAlert("/alerts/ours cannot be evaluated")
		if found := n.invoke("berlin", "/system", "doctor").String(); !strings.Contains(found, "/alerts/ours has stopped") {
			t.Errorf("doctor finds %s", found)
		}

		n.set("berlin", "/devices/sim:parent", "/devices/hidden")
		n.set("berlin", "/devices/hidden:fail_ratio", "1")
		expectAlert("cut off")
		n.expectLeftOut("hq", true)

		n.must(n.Kill("north"))
		expectAlert("the link to north is down")
	})
}

func TestHeavyAlertsOfSomeDevicesGiveNoAllClear(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		for _, c := range []struct {
			paths   string
			leftOut bool
		}{
			{"/devices/**, /alerts/*/devices/sim/**", true},
			{"/devices/sim/**, /system, /alerts/*/devices/sim/**", false},
			{"/devices/**, /alerts/device-down/**", true},
			{"/devices/**, /alerts/**", false},
			{"/devices/**, /alerts/*", true},
		} {
			t.Log(c.paths)
			n.set("north", "/exports/hq:related", "false")
			n.set("north", "/exports/hq:paths", "/sites/*"+strings.ReplaceAll(c.paths, " ", " /sites/*"))
			n.relate("berlin", "/exports/north", "/**")
			n.expectLeftOut("hq", c.leftOut)

			n.set("berlin", "/exports/north:related", "false")
			n.set("berlin", "/exports/north:paths", c.paths)
			n.relate("north", "/exports/hq", "/sites/berlin/devices/**")
			n.expectLeftOut("north", c.leftOut)
			n.expectLeftOut("hq", c.leftOut)
		}
	})
}

func TestHeavyHiddenDevicesAreNotAffected(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		expectAffected := func(place, definition string, want int64) {
			t.Helper()
			open := n.alerts(place)
			i := slices.IndexFunc(open, func(a *apiv1.Alert) bool { return strings.HasSuffix(a.GetDefinition(), definition) })
			if i < 0 || open[i].GetAffected() != want {
				t.Errorf("%s has %v, want a %s that affects %d", place, open, definition, want)
			}
		}
		n.setRelatedRule("hq", "local", berlinAtHQ+"/devices/sim/**")
		n.set("berlin", "/devices/hidden:parent", "/devices/sim")
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		time.Sleep(2 * time.Minute)
		expectAffected("hq", "device-down", 1)
		expectAffected("local@hq", "device-down", 0)

		n.must(n.Kill("berlin"))
		time.Sleep(2 * time.Minute)
		expectAffected("hq", "link-down", 2)
		expectAffected("local@hq", "link-down", 1)

		n.setRelatedRule("hq", "local", berlinAtHQ+"/devices/**")
		expectAffected("local@hq", "device-down", 1)
	})
}

func TestNewExportLetsItsConsumerViewAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, `
network: related
nodes: {hq: {}, north: {}, berlin: {}}
links:
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/devices/sim/**"], right: operate}, mount: /berlin}
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/berlin/devices/**"], right: operate}, mount: /north}
`, func(n *alertNetwork) {
		n.create("berlin", "/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 80", "message=hot")
		n.create("berlin", "/maintenance/sim", "maintenance", "paths=/devices/sim", "enabled=false", farAhead)
		for _, device := range []string{"sim", "hidden"} {
			n.create("berlin", "/devices/"+device, "simulator", "poll_interval=2s")
			time.Sleep(3 * time.Second)
			n.set("berlin", "/devices/"+device+":setpoint", "91")
		}
		for _, place := range []string{"north", "hq"} {
			alert := n.expect(10*time.Second, place, "hot")[0]
			if _, err := n.act(place, &apiv1.ActOnAlertRequest{Id: alert.GetId(), Action: "acknowledge"}); err == nil {
				n.Errorf("%s has acknowledged it", place)
			}
			n.omits("the tree of "+place, n.listed(place), "hidden", "berlin/maintenance", "berlin/incidents", "berlin/checks")
			n.contains("the timeline", n.timeline(place, alert.GetId()), "raised")
		}

		n.set("berlin", "/exports/north:related", "false")
		n.expect(10*time.Second, "north")
		n.expectLeftOut("north", true)
	})
}
