package topologies

import (
	"cmp"
	"context"
	"fmt"
	"maps"
	"math/rand/v2"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"

	"connectrpc.com/connect"
)

// summaryOf fetches a summary in pages of three alerts.
func (n *alertNetwork) summaryOf(place string, q *apiv1.GetAlertStatsRequest) *apiv1.AlertStats {
	n.Helper()
	q.Limit = 3
	all, err := n.at(place).Alerts.GetAlertStats(context.Background(), q)
	n.must(err)
	for s := all.GetSummary(); s.GetNext() != ""; {
		q.Since, q.Until, q.After = all.GetFrom(), all.GetUntil(), s.GetNext()
		page, err := n.at(place).Alerts.GetAlertStats(context.Background(), q)
		n.must(err)
		s.Alerts, s.Next = append(s.Alerts, page.GetSummary().GetAlerts()...), page.GetSummary().GetNext()
	}
	return all
}

// expectedAlert is what the test did to one alert, kept without asking a node.
type expectedAlert struct {
	node, path, severity string
	steps                map[string][]int // by kind of transition
}

// operate raises, worsens, shelves and clears alerts at two tiers, one action in each step of 10 s.
func operate(n *alertNetwork, random *rand.Rand, steps int) map[string]*expectedAlert {
	all, open := map[string]*expectedAlert{}, map[string]string{}
	for step := range steps {
		time.Sleep(time.Second)
		next := time.Now().Add(9 * time.Second)
		node, device := []string{"berlin", "hq"}[random.IntN(2)], fmt.Sprint("/devices/d", random.IntN(3))
		path := map[string]string{"berlin": berlinAtHQ}[node] + device
		id := open[path]
		did := func(kinds ...string) {
			for _, kind := range kinds {
				all[id].steps[kind] = append(all[id].steps[kind], step)
			}
		}
		switch action := random.IntN(4); {
		case id == "":
			n.set(node, device+":setpoint", "85")
			time.Sleep(3 * time.Second)
			alerts := n.alerts("hq")
			id = alerts[slices.IndexFunc(alerts, func(a *apiv1.Alert) bool { return a.GetPath() == path })].GetId()
			open[path], all[id] = id, &expectedAlert{node, path, "warning", map[string][]int{}}
			did("raised")
		case action == 0:
			n.set(node, device+":setpoint", "95")
			all[id].severity = "critical"
		case action == 1:
			_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: id, Action: "shelve", Until: "2s"})
			n.must(err)
			did("shelved")
		default:
			n.set(node, device+":setpoint", "0")
			did("cleared", "closed")
			delete(open, path)
		}
		time.Sleep(time.Until(next))
	}
	return all
}

// expectedSummary returns a line for each alert of the steps from and before until, and counts by
// node and kind.
func expectedSummary(all map[string]*expectedAlert, from, until int, path string) (lines []string, counts map[string]int64) {
	counts = map[string]int64{}
	for id, a := range all {
		var kinds []string
		for _, kind := range []string{"raised", "cleared", "shelved", "closed"} {
			if slices.ContainsFunc(a.steps[kind], func(step int) bool { return from <= step && step < until }) {
				kinds = append(kinds, kind)
			}
		}
		state, counted := "closed", kinds
		if a.steps["closed"] == nil && a.steps["raised"][0] < until {
			state, counted = "open", append(slices.Clone(kinds), "open")
		}
		if len(counted) == 0 || !strings.HasPrefix(a.path, path) {
			continue
		}
		lines = append(lines, fmt.Sprintln(id, a.node, a.path, a.severity, "hot", state, kinds))
		for _, kind := range counted {
			counts[a.node+" "+kind]++
			counts[" "+kind]++
		}
	}
	slices.Sort(lines)
	return lines, counts
}

func reportedSummary(s *apiv1.AlertSummary) (lines []string, counts map[string]int64) {
	for _, o := range s.GetAlerts() {
		a := o.GetAlert()
		lines = append(lines, fmt.Sprintln(a.GetId(), a.GetNode(), a.GetPath(), a.GetSeverity(), a.GetMessage(), o.GetState(), o.GetTransitions()))
	}
	slices.Sort(lines)
	counts = map[string]int64{}
	for _, c := range append(s.GetNodes(), s.GetTotal()) {
		for kind, count := range map[string]int64{
			"raised": c.GetRaised(), "cleared": c.GetCleared(), "shelved": c.GetShelved(), "closed": c.GetClosed(), "open": c.GetOpen(),
			"withdrawn": c.GetWithdrawn(), "open shelved": c.GetOpenShelved(), "in maintenance": c.GetOpenInMaintenance(),
		} {
			if count != 0 {
				counts[c.GetNode()+" "+kind] = count
			}
		}
	}
	return lines, counts
}

func TestShiftSummaryMatchesWhatWasDone(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		for _, node := range []string{"berlin", "hq"} {
			for i := range 3 {
				n.create(node, fmt.Sprint("/devices/d", i), "simulator", "poll_interval=2s")
			}
			n.create(node, "/alerts/hot", "alert", "watch=/devices/*:setpoint", "warning_at=80", "critical_at=90", "close_after=0s", "message=hot")
		}
		time.Sleep(5 * time.Second)
		const steps = 45
		began := time.Now()
		all := operate(n, rand.New(rand.NewPCG(35, 1)), steps)
		at := func(step int) string {
			return began.Add(time.Duration(step) * 10 * time.Second).Format(time.RFC3339Nano)
		}
		for _, c := range []struct {
			from, until int
			path        string
		}{{0, steps, ""}, {0, 4, ""}, {10, 25, ""}, {25, 26, ""}, {30, steps, ""}, {15, 35, berlinAtHQ + "/devices"}} {
			stats := n.summaryOf("hq", &apiv1.GetAlertStatsRequest{Since: at(c.from), Until: at(c.until), Path: c.path, List: "all"})
			wantLines, wantCounts := expectedSummary(all, c.from, c.until, c.path)
			lines, counts := reportedSummary(stats.GetSummary())
			if !slices.Equal(lines, wantLines) || !maps.Equal(counts, wantCounts) || stats.GetRaised() != wantCounts[" raised"] {
				n.Errorf("%v: got\n%v%v\nwant\n%v%v", c, lines, counts, wantLines, wantCounts)
			}
			if len(stats.GetMissing())+len(stats.GetExpired())+len(stats.GetRetentionUnknown()) > 0 || stats.GetRestricted() || stats.GetTruncated() {
				n.Errorf("%v is said to be incomplete: %v", c, stats)
			}
			closed := n.summaryOf("hq", &apiv1.GetAlertStatsRequest{Since: at(c.from), Until: at(c.until), Path: c.path, List: "closed"}).GetSummary()
			wantLines = slices.DeleteFunc(wantLines, func(line string) bool { return !strings.Contains(line, "closed]") })
			if lines, _ = reportedSummary(closed); !slices.Equal(lines, wantLines) || closed.GetListed() != int64(len(wantLines)) {
				n.Errorf("%v: the closed alerts are\n%v\nwant\n%v", c, lines, wantLines)
			}
			for _, o := range stats.GetSummary().GetAlerts() {
				if a := o.GetAlert(); a.GetWarningAt() != 80 || a.GetCriticalAt() != 90 || a.GetDevice() != a.GetPath() {
					n.Errorf("%v lacks its thresholds or its device", a)
				}
			}
		}
		for _, q := range []*apiv1.GetAlertStatsRequest{{Since: "1h", Until: "2h"}, {Until: "soon"}, {List: "some"}, {List: "all", After: "x"}, {List: "all", Limit: 10_001}} {
			if _, err := n.at("hq").Alerts.GetAlertStats(context.Background(), q); connect.CodeOf(err) != connect.CodeInvalidArgument {
				n.Errorf("%v: %v", q, err)
			}
		}
	})
}

func TestShiftSummaryNamesWhatItLacks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/hidden: {kind: simulator}", func(n *alertNetwork) {
		ask := func(place, since string) *apiv1.AlertStats {
			return n.summaryOf(place, &apiv1.GetAlertStatsRequest{Since: since, List: "all"})
		}
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineHot("berlin", "close_after=0s")
		n.set("berlin", "/devices/hidden:setpoint", "91")
		n.set("berlin", setpoint, "91")
		n.expect(3*time.Second, "hq", "hot", "hot")
		n.set("berlin", "/devices/hidden:setpoint", "0")
		id := n.expect(3*time.Second, "hq", "hot")[0].GetId()
		if s := ask("partial@hq", "1h"); s.GetRestricted() || s.GetSummary().GetTotal().GetRaised() != 1 || strings.Contains(s.String(), "hidden") || s.GetSummary().GetTotal().GetOpen() != 1 {
			n.Errorf("a user from whom a device is hidden gets %v", s)
		}
		if s := ask("stranger@hq", "1h"); strings.Contains(s.String(), "berlin") {
			n.Errorf("a user who does not see the site gets %v", s)
		}
		if s := ask("local@hq", "1h"); s.GetRestricted() || s.GetSummary().GetTotal().GetRaised() != 2 {
			n.Errorf("a user of the site gets %v", s)
		}

		n.Cut("berlin", "north")
		time.Sleep(10 * time.Second)
		if s := ask("hq", "1h"); !slices.Equal(s.GetMissing(), []string{"berlin"}) || s.GetSummary().GetTotal().GetOpen() != 1 {
			n.Errorf("without berlin: %v", s)
		}
		n.Heal("berlin", "north")

		_, err := n.at("berlin").Tree.Call(context.Background(), &apiv1.CallRequest{Path: "/events", Function: "compact"}) // only full files are deleted
		n.must(err)
		n.set("berlin", "/events:keep_for", "1m")
		for minutes := 0; len(n.transitions("/alerts/hot")) > 0; minutes++ {
			time.Sleep(time.Minute)
			if minutes > 15 {
				n.Fatal("retention deletes nothing")
			}
		}
		n.set("berlin", "/events:keep_for", "24h")
		time.Sleep(time.Minute)
		n.set("berlin", setpoint, "0")
		n.expect(time.Minute, "hq")
		s := ask("hq", "24h")
		if len(s.GetExpired()) != 1 || s.GetExpired()[0].GetNode() != "berlin" || len(s.GetMissing()) > 0 {
			n.Errorf("after retention: %v", s)
		}
		want := fmt.Sprintln(id, "berlin", berlinAtHQ+"/devices/sim", "", "hot", "closed", []string{"cleared", "closed"})
		if lines, _ := reportedSummary(s.GetSummary()); !slices.Contains(lines, want) || n.timeline("hq", id) != "cleared; closed" {
			n.Errorf("the alert whose beginning was deleted: %v, want %s", lines, want)
		}
		if s := ask("hq", "30s"); len(s.GetExpired()) > 0 {
			n.Errorf("a period that is covered: %v", s)
		}

		n.set("berlin", setpoint, "91")
		n.expect(3*time.Second, "hq", "hot")
		n.set("berlin", "/alerts/hot:enabled", "false")
		n.set("berlin", "/exports/north:preset", "alerts-only")
		n.expect(5*time.Second, "hq")
		if s := ask("hq", "30s"); !slices.Equal(s.GetRetentionUnknown(), []string{"berlin"}) || s.GetSummary().GetTotal().GetWithdrawn() != 1 {
			n.Errorf("without berlin's /events: %v", s)
		}
	})
}

func TestMaintenanceIsCountedApart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/other: {kind: simulator, poll_interval: 2s}", func(n *alertNetwork) {
		expect := func(want string) {
			n.Helper()
			time.Sleep(time.Minute)
			hq := n.at("hq")
			status, err := apiv1connect.NewStatusServiceClient(hq.http, hq.url).Status(context.Background(), &apiv1.StatusRequest{})
			n.must(err)
			s := status.GetSites()[slices.IndexFunc(status.GetSites(), func(s *apiv1.SiteStatus) bool { return s.GetName() == "berlin" })]
			c := n.summaryOf("hq", &apiv1.GetAlertStatsRequest{List: "all", Path: berlinAtHQ + "/devices"}).GetSummary().GetTotal()
			got := fmt.Sprintf("%s/%s, %d of %d; summary: %d shelved, %d in maintenance",
				s.GetStatus(), s.GetStatusOutsideMaintenance(), s.GetInMaintenance(), s.GetAlerts(), c.GetOpenShelved(), c.GetOpenInMaintenance())
			if got != want {
				n.Errorf("got %s, want %s", got, want)
			}
		}
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineHot("berlin", "close_after=0s")
		n.set("berlin", "/alerts/device-down:message", "{name} is down")
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		expect("down/, 0 of 1; summary: 0 shelved, 0 in maintenance")
		n.create("hq", "/maintenance/sim", "maintenance", "paths="+berlinAtHQ+"/devices/sim", "at=00:00", "duration=24h")
		expect("down/maintenance, 1 of 1; summary: 0 shelved, 1 in maintenance")
		n.set("berlin", "/devices/other:setpoint", "91")
		hot := n.expect(3*time.Second, "hq", "sim is down [maintenance]", "hot")[1]
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: hot.GetId(), Action: "shelve", Until: "1h"})
		n.must(err)
		expect("down/warning, 1 of 2; summary: 1 shelved, 1 in maintenance")
		n.set("berlin", "/devices/other:setpoint", "0")
		time.Sleep(3 * time.Second)
		n.Cut("berlin", "north")
		expect("error/unknown, 1 of 1; summary: 0 shelved, 1 in maintenance")
	})
}

// expectSites waits, and compares the status outside maintenance of hq, north and berlin.
func (n *alertNetwork) expectSites(what, want string) {
	n.Helper()
	time.Sleep(2 * time.Minute)
	hq := n.at("hq")
	status, err := apiv1connect.NewStatusServiceClient(hq.http, hq.url).Status(context.Background(), &apiv1.StatusRequest{})
	n.must(err)
	var got []string
	for _, s := range status.GetSites() {
		got = append(got, cmp.Or(s.GetStatusOutsideMaintenance(), s.GetStatus()))
	}
	if strings.Join(got, " ") != want {
		n.Errorf("%s: got %v, want %s", what, got, want)
	}
}

func TestMaintenanceMarksTheSiteThatItCovers(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		window := func(place, paths string) {
			n.create(place, "/maintenance/work", "maintenance", "paths="+paths, "at=00:00", "duration=24h")
		}
		n.create("hq", "/alerts/far", "alert", "watch="+berlinAtHQ+"/devices/sim:setpoint", "when=value > 90")
		n.set("berlin", setpoint, "91")
		window("hq", berlinAtHQ)
		n.expectSites("an alert of HQ about the site", "ok ok maintenance")
		n.set("berlin", setpoint, "0")
		n.expectSites("nothing is wrong", "ok ok ok")
		n.Cut("berlin", "north")
		n.expectSites("the site is stopped", "ok ok maintenance")
		n.Cut("north", "hq")
		n.expectSites("the region is not in maintenance", "down unknown maintenance")
		n.set("hq", "/maintenance/work:paths", "/regions/north")
		n.expectSites("the region is", "ok maintenance maintenance")
	})
}

func TestShelvedAndQuietAlertsDoNotColourASiteInMaintenance(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		expect := func(what, want string) {
			n.Helper()
			n.expectSites(what, "ok "+want)
		}
		r.put("a", rackRow{"up", 60, 0})
		hot := n.expect(40*time.Second, "hq", "r1: a is at 60 °C")[0]
		_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: hot.GetId(), Action: "shelve", Until: "1h"})
		n.must(err)
		expect("shelved", "warning")
		n.create("berlin", "/maintenance/work", "maintenance", "paths=/", "at=00:00", "duration=24h")
		expect("shelved, in maintenance", "maintenance")
		n.set("berlin", "/checks:notify", "false")
		r.put("b", rackRow{"up", 60, 0})
		expect("quiet, in maintenance", "maintenance")
		n.set("berlin", "/maintenance/work:paths", "/devices/other")
		expect("quiet", "warning")
	})
}

func TestAlertOfACheckHasItsThresholds(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.set("berlin", "/checks:notify", "false")
		r.put("a", rackRow{"up", 60, 0})
		a := n.expect(40*time.Second, "hq", "r1: a is at 60 °C [maintenance]")[0]
		if a.GetWarningAt() != 60 || a.GetCriticalAt() != 80 || a.GetDevice() != "/sites/berlin/devices/r1" {
			n.Errorf("HQ has %v", a)
		}
		if c := n.summaryOf("hq", &apiv1.GetAlertStatsRequest{List: "all"}).GetSummary().GetTotal(); c.GetOpen() != 1 || c.GetOpenInMaintenance() != 0 {
			n.Errorf("a check that notifies nobody is not in maintenance: %v", c)
		}
	})
}
