package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

func (n *alertNetwork) catalog(place string) apiv1connect.CatalogServiceClient {
	return apiv1connect.NewCatalogServiceClient(n.at(place).http, n.at(place).url)
}

// move returns the report of a move, one line for each reference.
func (n *alertNetwork) move(place, from, to string, rights bool) string {
	n.Helper()
	done, err := n.catalog(place).Move(n.Context(), &apiv1.MoveRequest{Path: from, To: to, LeaveRights: !rights})
	n.must(err)
	return reportText(done.GetReferences())
}

func reportText(report []*apiv1.MoveReference) string {
	var text strings.Builder
	for _, r := range report {
		fmt.Fprintf(&text, "\n%s %s %s:%s %s>%s", r.GetOutcome(), r.GetNode(), r.GetPath(), r.GetSetting(), r.GetBefore(), r.GetAfter())
	}
	return text.String()
}

func (n *alertNetwork) same(what string, got, want any) {
	n.Helper()
	if got != want {
		n.Fatalf("%s is %v\nwant %v", what, got, want)
	}
}

func (n *alertNetwork) acknowledgeAll(place string) {
	n.Helper()
	for _, a := range n.alerts(place) {
		_, err := n.act(place, &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge"})
		n.must(err)
	}
}

// openAlerts lists the IDs, subjects and summaries of the open alerts, with one prefix of paths removed.
func (n *alertNetwork) openAlerts(place, prefix string) string {
	var text strings.Builder
	for _, a := range n.alerts(place) {
		rest, _ := strings.CutPrefix(a.GetPath(), prefix)
		fmt.Fprintf(&text, "\n%s %s %s", a.GetId(), rest, summary(a))
	}
	return text.String()
}

func TestMovedSitePagesTheSamePerson(t *testing.T) {
	needs.Time(t)
	const moved = "/germany/north/sites/berlin"
	paging(t, "", []string{"paths=" + berlinAtHQ}, func(n *alertNetwork, r *toldReceiver) {
		n.defineHot("berlin")
		n.create("hq", "/alerts/central", "alert", "watch="+berlinAtHQ+setpoint, "when=value > 90", "message=central", "severity=critical")
		n.create("hq", "/maintenance/old", "maintenance", "paths=/regions/*", "at=03:00", "duration=1m")
		n.set("berlin", setpoint, "91")
		r.expect(n, 20*time.Second, "raised central 91; raised hot 91")
		before := n.openAlerts("hq", berlinAtHQ)

		const report = `
rewritten hq /alerts/central:watch /regions/north/sites/berlin/devices/sim>/germany/north/sites/berlin/devices/sim
deselected hq /maintenance/old:paths /regions/*>
rewritten hq /routes/ops:paths /regions/north/sites/berlin>/germany/north/sites/berlin
needs-rights hq /users/local:rules /regions/north/sites/berlin/**>/germany/north/sites/berlin/**
needs-rights hq /users/partial:rules /regions/north/sites/berlin/devices/hidden/**>/germany/north/sites/berlin/devices/hidden/**
needs-rights hq /users/unlinked:rules /regions/north/links/**>/germany/north/links/**
rights hq /users/local:rules operate>none
rights hq /users/unlinked:rules none>view`
		preview, err := n.catalog("hq").PreviewMove(n.Context(), &apiv1.PreviewMoveRequest{Path: "/regions/north", To: "/germany/north", LeaveRights: true})
		n.must(err)
		n.same("the preview", reportText(preview.GetReferences()), report)
		n.same("the route after a preview", n.get("hq", "/routes/ops:paths"), berlinAtHQ)

		if got := n.move("hq", "/regions/north", "/germany/north", true); strings.Contains(got, "rights") {
			n.Errorf("rights change although they follow:%s", got)
		}
		r.expect(n, 2*time.Minute, "")
		n.same("the open alerts", n.openAlerts("hq", moved), before)

		n.restart("hq")
		r.expect(n, 3*time.Minute, "")
		n.same("the open alerts after a restart", n.openAlerts("hq", moved), before)
		n.set("berlin", setpoint, "85")
		r.expect(n, 20*time.Second, "resolved central 85")
		n.set("local@hq", moved+setpoint, "95")
		r.expect(n, 20*time.Second, "raised central 95")
	})
}

func TestUnreachableSiteMovesWithItsLastState(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const moved = "/regions/north/east/berlin"
		n.defineHot("berlin")
		n.set("berlin", setpoint, "91")
		time.Sleep(10 * time.Second)
		n.acknowledgeAll("hq")
		time.Sleep(10 * time.Second)
		n.Cut("berlin", "north")
		cut := time.Now()
		time.Sleep(2 * time.Minute)
		before := n.openAlerts("hq", berlinAtHQ)

		if _, err := n.catalog("hq").Move(n.Context(), &apiv1.MoveRequest{Path: berlinAtHQ, To: moved}); !strings.Contains(fmt.Sprint(err), "administers its mount") {
			n.Errorf("moving a region's mount from above: %v", err)
		}
		n.move("north", "/sites", "/east", false)
		for _, restarted := range []string{"", "north", "hq"} {
			if restarted != "" {
				n.restart(restarted)
			}
			time.Sleep(time.Minute)
			n.same("the open alerts after a restart of "+restarted, n.openAlerts("hq", moved), before)
			reading, err := n.at("hq").Tree.Get(n.Context(), &apiv1.GetRequest{Address: moved + setpoint})
			n.must(err)
			n.same("the last value", fmt.Sprint(reading.GetValue().AsInterface(), " ", reading.GetReason()), "91 stale")
			if since, _ := time.Parse(time.RFC3339Nano, reading.GetSince()); cut.Sub(since).Abs() > 10*time.Second {
				n.Errorf("cut at %v, but stale since %v", cut, since)
			}
			if _, err := n.at("hq").Tree.Get(n.Context(), &apiv1.GetRequest{Address: berlinAtHQ + setpoint}); err == nil {
				n.Error("the site is still at its old path")
			}
		}

		n.Heal("berlin", "north")
		time.Sleep(2 * time.Minute)
		n.set("hq", moved+setpoint, "92")
		n.same("the value", n.get("hq", moved+setpoint), 92.0)
	})
}

func TestAlertsFollowAMovedDevice(t *testing.T) {
	needs.Time(t)
	const sim, pump = berlinAtHQ + "/devices/sim", berlinAtHQ + "/devices/hall/pump"
	paging(t, "", []string{"paths=" + sim, "send_acknowledged=false"}, func(n *alertNetwork, r *toldReceiver) {
		n.create("berlin", "/alerts/value", "alert", "watch=/devices/sim:updates", "when=settings.step > 80", "message=value")
		n.create("berlin", "/alerts/query", "alert", `query=updates{path="/devices/sim"} >= 0`, "every=2s", "message=query")
		n.create("berlin", "/alerts/event", "alert", "log=event", `when=message == "leak"`, "by=path", "message=event")
		n.create("berlin", "/alerts/text", "alert", "log=event", `when=message == "leak"`, "by=path,message", "message=text")
		n.create("hq", "/alerts/central", "alert", "watch=/**/devices/**:updates", "when=settings.step > 80", "message=central")
		n.create("hq", "/alerts/named", "alert", "watch="+sim+":updates", "when=settings.step > 80", "message=named")
		n.create("hq", "/alerts/asked", "alert", `query=updates{path="`+sim+`"} >= 0`, "every=2s", "message=asked")
		n.set("berlin", "/devices/sim:step", "90")
		n.emit("event", "/devices/sim", "", "leak")
		time.Sleep(time.Minute)
		n.acknowledgeAll("hq")
		time.Sleep(time.Minute)
		r.lines = nil
		before := n.openAlerts("hq", sim)
		n.same("the number of acknowledged alerts", strings.Count(before, "[admin@hq]"), 7)

		n.same("the report", n.move("hq", sim, pump, false), `
rewritten hq /alerts/asked:query /regions/north/sites/berlin/devices/sim>/regions/north/sites/berlin/devices/hall/pump
rewritten hq /alerts/named:watch /regions/north/sites/berlin/devices/sim>/regions/north/sites/berlin/devices/hall/pump
rewritten hq /routes/ops:paths /regions/north/sites/berlin/devices/sim>/regions/north/sites/berlin/devices/hall/pump
rewritten berlin /regions/north/sites/berlin/alerts/query:query /devices/sim>/devices/hall/pump
rewritten berlin /regions/north/sites/berlin/alerts/value:watch /devices/sim>/devices/hall/pump`)
		r.expect(n, 6*time.Minute, "")
		n.same("the open alerts", n.openAlerts("hq", pump), before)

		n.restart("berlin")
		r.expect(n, 3*time.Minute, "")
		n.emit("event", "/devices/hall/pump", "", "leak")
		time.Sleep(time.Minute)
		repeated := strings.NewReplacer("event [admin@hq]", "event [admin@hq] [2 times]", "text [admin@hq]", "text [admin@hq] [2 times]")
		n.same("the open alerts after a restart", n.openAlerts("hq", pump), repeated.Replace(before))
	})
}

func TestDeviceThatIsDownStaysAcknowledged(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "      /devices/child: {kind: simulator, parent: /devices/sim}", func(n *alertNetwork) {
		n.set("berlin", "/devices/sim:fail_ratio", "1")
		time.Sleep(2 * time.Minute)
		n.acknowledgeAll("berlin")
		before := n.openAlerts("berlin", "/devices/sim")
		n.same("the number of acknowledged alerts", strings.Count(before, "[admin@berlin]"), 1)

		n.move("berlin", "/devices/sim", "/devices/core", false)
		time.Sleep(5 * time.Minute)
		n.same("the open alerts", n.openAlerts("berlin", "/devices/core"), strings.Replace(before, "sim is down", "core is down", 1))
		n.same("the parent", n.get("berlin", "/devices/child:parent"), "/devices/core")
	})
}

func TestMoveRewritesOnlyWhatTheCallerMayEdit(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("berlin", "/users/carol:rules", "pattern,right\n/alerts/hidden/**,none\n/alerts/locked/**,view\n/**,configure\n")
		for _, name := range []string{"hidden", "locked", "open"} {
			n.create("berlin", "/alerts/"+name, "alert", "watch="+setpoint, "when=value > 80")
		}

		report := n.move("carol@berlin", "/devices/sim", "/devices/pump", true)
		n.same("the report", report, `
not-rewritten berlin /alerts/locked:watch /devices/sim>/devices/pump
rewritten berlin /alerts/open:watch /devices/sim>/devices/pump`)
		n.same("the author", n.get("berlin", "/alerts/open:author"), n.get("berlin", "/alerts/locked:author"))
		for name, want := range map[string]string{"hidden": setpoint, "locked": setpoint, "open": "/devices/pump:setpoint"} {
			n.same(name, n.get("berlin", "/alerts/"+name+":watch"), want)
		}
		n.expect(2*time.Second, "berlin", "/alerts/hidden no longer covers something that was moved away from /devices/sim; correct its setting watch")
		n.expect(0, "carol@berlin")

		if _, err := n.catalog("local@hq").Move(n.Context(), &apiv1.MoveRequest{Path: "/regions/north", To: "/north"}); err == nil {
			n.Error("an operator has moved a site")
		}
	})
}

// TestMoveReportShowsAConfinedUserNothingHidden: all that the user may not see has "secret" in its
// name. It is hidden by the user's rules or by an export, on each of the three tiers.
func TestMoveReportShowsAConfinedUserNothingHidden(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const hall, dock = berlinAtHQ + "/devices/hall", berlinAtHQ + "/devices/dock"
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/hall", "folder")
		n.create("berlin", "/devices/hall/pump", "simulator")
		roots := map[string]string{"hq": berlinAtHQ, "north": "/sites/berlin", "berlin": ""}
		for node, root := range roots {
			pump := root + "/devices/hall/pump"
			for _, name := range []string{"open", "secret"} {
				n.create(node, "/alerts/"+name, "alert", "watch="+pump+":setpoint", "when=value > 80")
			}
			n.create(node, "/maintenance/secret", "maintenance", "paths="+root+"/devices/*/pump, "+root+"/secret", "at=03:00", "duration=1m")
			n.create(node, "/users/secret", "user", "rules=pattern,right\n"+pump+"/**,operate\n")
		}
		n.create("north", "/alerts/unexported-secret", "alert", "watch=/sites/berlin/devices/hall/pump:setpoint", "when=value > 80")
		n.set("north", "/exports/hq:paths", "/sites/**, /alerts/open/**, /alerts/secret/**")
		n.create("berlin", "/devices/secret", "simulator", "parent=/devices/hall/pump")
		n.set("hq", "/users/local:rules", "pattern,right\n/**/secret/**,none\n/alerts/**,view\n/regions/north/alerts/**,view\n"+berlinAtHQ+"/**,configure\n")
		time.Sleep(time.Minute)

		const report = `
not-rewritten hq /alerts/open:watch /regions/north/sites/berlin/devices/hall/pump>/regions/north/sites/berlin/devices/dock/pump
not-rewritten north /regions/north/alerts/open:watch /sites/berlin/devices/hall/pump>/sites/berlin/devices/dock/pump
rewritten berlin /regions/north/sites/berlin/alerts/open:watch /devices/hall/pump>/devices/dock/pump`
		preview, err := n.catalog("local@hq").PreviewMove(n.Context(), &apiv1.PreviewMoveRequest{Path: hall, To: dock})
		n.must(err)
		n.same("the preview", reportText(preview.GetReferences()), report)
		done, err := n.catalog("local@hq").Move(n.Context(), &apiv1.MoveRequest{Path: hall, To: dock})
		n.must(err)
		n.same("the report", reportText(done.GetReferences()), report)
		if all := fmt.Sprint(preview, done); strings.Contains(all, "secret") {
			n.Errorf("the answers are %s", all)
		}

		for node, root := range roots {
			n.same("the hidden definition at "+node, n.get(node, "/alerts/secret:watch"), root+"/devices/hall/pump:setpoint")
		}
		n.same("the definition at berlin", n.get("berlin", "/alerts/open:watch"), "/devices/dock/pump:setpoint")
		if all := n.move("hq", dock, hall, false); !strings.Contains(all, "/devices/secret:parent") {
			n.Errorf("an administrator gets only:%s", all)
		}
	})
}

// TestWhatLostItsContextsSaysSo: the move is made at the site, which cannot rewrite the tiers above.
func TestWhatLostItsContextsSaysSo(t *testing.T) {
	needs.Time(t)
	const sim = berlinAtHQ + "/devices/sim"
	paging(t, "", []string{"paths=" + sim}, func(n *alertNetwork, _ *toldReceiver) {
		n.create("hq", "/routes/two", "route", "channel=/channels/ops", "paths=/links,"+sim)
		n.create("hq", "/rules/leak", "rule", `when=path == "`+sim+`"`)
		n.create("hq", "/displays/wall", "display", "paths=/links,"+sim)
		n.create("hq", "/alerts/hot", "alert", "watch="+sim+":updates", "when=value >= 0")
		says := map[string]string{
			"/routes/ops:detail": "can match no alert", "/routes/two:detail": sim + " matches no context", "/rules/leak:detail": "no context at " + sim,
			"/displays/wall:problem": "path 2 of 2", "/alerts/hot:warning": "matches no variable",
		}
		n.create("berlin", "/alerts/busy", "alert", "watch=/devices/*:updates", "when=value >= 0")

		for _, step := range []struct {
			from, to string
			lost     bool
		}{{"/devices/sim", "/devices/pump", true}, {"/devices/pump", "/devices/sim", false}} {
			time.Sleep(30 * time.Second)
			n.move("berlin", step.from, step.to, false)
			time.Sleep(30 * time.Second)
			for address, part := range says {
				if got := fmt.Sprint(n.get("hq", address)); strings.Contains(got, part) != step.lost {
					n.Errorf("after a move to %s, %s is %q", step.to, address, got)
				}
			}
		}
	})
}

func TestMovedSiteKeepsItsCopiedHistory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/history/sites", "history-copy", "paths=/regions/north/**")
		time.Sleep(5 * time.Minute)
		n.Cut("north", "hq")
		time.Sleep(time.Minute)
		samples := func(root string) int {
			page, err := n.at("hq").History.History(n.Context(), &apiv1.HistoryRequest{Address: root + "/sites/berlin/devices/sim:polls"})
			n.must(err)
			return len(page.GetSamples())
		}
		before := samples("/regions/north")
		if before < 100 {
			n.Fatalf("only %d samples were copied", before)
		}

		n.move("hq", "/regions/north", "/north", false)
		time.Sleep(2 * time.Minute)
		n.same("the number of samples", samples("/north"), before)
	})
}

// TestNoControllerRefusesWhatAMoveRewrites: settings are checked while the site is at its old path.
func TestNoControllerRefusesWhatAMoveRewrites(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		const sim = berlinAtHQ + "/devices/sim"
		contexts := [][]string{
			{"/reports/swap", "meter-change", "meter=" + sim + ":setpoint", "time=2026-01-01T00:00:00Z", "old_reading=1"},
			{"/reports/net", "meter-type", "paths=" + sim, "variables=setpoint"},
			{"/reports/bill", "consumption-report", "paths=" + sim, "variables=setpoint"},
			{"/reports/up", "availability-report", "paths=" + sim},
			{"/reports/now", "table", "paths=" + sim, "variables=setpoint"},
			{"/searches/one", "search", "path=" + sim},
			{"/displays/wall", "display", "paths=" + sim},
			{"/history/one", "history-copy", "paths=" + sim},
			{"/rules/leak", "rule", `when=path == "` + sim + `"`},
		}
		for _, c := range contexts {
			n.create("hq", c[0], c[1], c[2:]...)
		}

		report := n.move("hq", "/regions/north", "/north", false)
		for _, c := range contexts {
			n.contains("the report", report, "\nrewritten hq "+c[0]+":")
		}
	})
}
