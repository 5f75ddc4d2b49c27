package topologies

import (
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// retire returns the items of a retirement, one on each line.
func (n *alertNetwork) retire(place string, q *apiv1.RetireRequest) string {
	n.Helper()
	done, err := n.sites(place).Retire(n.Context(), q)
	n.must(err)
	var text strings.Builder
	for _, item := range done.GetItems() {
		fmt.Fprintf(&text, "\n%s %s %s", item.GetOutcome(), item.GetWhat(), item.GetPath())
	}
	return text.String()
}

func TestRetiredSiteLeavesOnlyItsHistory(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/sites", "history-copy", "paths=/sites/**")
		n.create("hq", "/alerts/high", "alert", "watch="+laboeMeter+":setpoint", "when=value > 105", "message=high")
		n.meterReads("laboe", "/devices/meter", "100", "110", "130")
		n.must(n.Kill("laboe"))
		time.Sleep(2 * time.Minute)
		_, err := n.at("hq").Tree.Set(n.Context(), &apiv1.SetRequest{Address: laboeMeter + ":setpoint", Text: "1", Until: "24h", Async: true})
		n.must(err)

		for place, want := range map[string]string{"pier@hq": "administer on its links", "kiel@hq": "not_found"} {
			_, err := n.sites(place).Retire(n.Context(), &apiv1.RetireRequest{Path: "/sites/laboe"})
			n.contains("the refusal of "+place, fmt.Sprint(err), want)
		}
		const items = `
removed link /links/laboe
removed mount /mounts/laboe
removed contexts /sites/laboe
cancelled requests /sites/laboe
kept history /sites/laboe
kept events /sites/laboe
left setting /alerts/high:watch
left setting /users/pier:rules
removed samples /sites/laboe`
		n.same("the preview", n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe", DryRun: true}), items)
		n.same("the open alerts after the preview", len(n.alerts("hq")), 2)
		n.same("the result", n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"}), items)

		for _, when := range []string{"at once", "after a restart"} {
			n.same("the chart "+when, n.chart("pier@hq", laboeMeter), "100 110 130 not-recorded")
			n.contains("the chart of another user "+when, n.chart("kiel@hq", laboeMeter), "not_found")
			n.same("a query "+when, n.instant("hq", `max_over_time(setpoint{customer="harbour"}[1d])`), laboeMeter+" laboe harbour 130")
			n.same("an aggregation "+when, n.instant("hq", `sum(max_over_time(setpoint{node="laboe"}[1d]))`), "130")
			n.same("the present "+when, n.instant("hq", `setpoint{node="laboe"}`), "")
			n.contains("the bill "+when, n.report("hq", "type=consumption&variables=setpoint&paths=/sites/**&period=2026-01-02"), laboeMeter)

			n.expect(time.Minute, "hq")
			requests, err := n.at("hq").Tree.Requests(n.Context(), &apiv1.RequestsRequest{})
			n.must(err)
			n.same("the queued requests", len(requests.GetRequests()), 0)
			n.restart("hq")
		}

		// The old probe is not let in again, and a new one takes its name, its path and its charts.
		n.must(n.Restart("laboe"))
		time.Sleep(time.Minute)
		n.same("the retired site is there", n.exists("hq", laboeMeter), false)
		n.callLinks("hq", "continue_site", "mount=/sites/laboe")
		n.linkSpare("hq", "laboe", "/sites/laboe")
		n.create("hq", laboeMeter, "simulator", "poll_interval=1m")
		n.meterReads("hq", laboeMeter, "140")
		n.same("the chart of the new probe", n.chart("hq", laboeMeter), "100 110 130 not-recorded 140")
		n.same("the number of series", n.instant("hq", `count(max_over_time(setpoint{path="`+laboeMeter+`"}[1d]))`), "1; lacks not-recorded")
	})
}

func TestRetiringCanDeleteHistory(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		n.set("berlin", "/devices/meter:setpoint", "7")
		n.meterReads("laboe", "/devices/meter", "100")
		system, err := n.at("laboe").Node.Info(n.Context(), &apiv1.InfoRequest{})
		n.must(err)
		backups := filepath.Join(n.dir("hq"), "kept", system.GetId())
		n.must(os.MkdirAll(backups, 0o700))

		n.contains("the result", n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe", DeleteHistory: true}), "removed history /sites/laboe")
		if _, err := os.Stat(backups); !os.IsNotExist(err) {
			n.Errorf("the site's backups are still there: %v", err)
		}
		n.restart("hq")
		n.Cut("north", "hq")
		time.Sleep(time.Minute)
		n.contains("the chart", n.chart("hq", laboeMeter), "not_found")
		n.same("the copy of another site", n.chart("hq", berlinMeter), "7 not-copied")
	})
}

func TestSiteRetiredAtItsRegionKeepsItsCopyAbove(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		n.meterReads("berlin", "/devices/meter", "100", "110")
		_, err := n.sites("hq").Retire(n.Context(), &apiv1.RetireRequest{Path: "/north/sites/berlin"})
		n.contains("the refusal", fmt.Sprint(err), "sign in at north")

		n.retire("north", &apiv1.RetireRequest{Path: "/sites/berlin"})
		time.Sleep(time.Minute)
		n.same("the chart", n.chart("hq", berlinMeter), "100 110 not-recorded")
		n.same("a query", n.instant("hq", `max_over_time(setpoint{customer="acme"}[1h])`), berlinMeter+" berlin acme 110")
		n.same("an aggregation", n.instant("hq", `sum(max_over_time(setpoint{node="berlin"}[1h]))`), "110")

		n.set("north", "/exports/hq:paths", "/system, /sites/kiel/**")
		time.Sleep(time.Minute)
		n.contains("the chart once it is withdrawn", n.chart("hq", berlinMeter), "not_found")

		n.set("north", "/exports/hq:paths", "/**")
		time.Sleep(time.Minute)
		n.same("a query once it is back", n.instant("hq", `max_over_time(setpoint{customer="acme"}[1h])`), berlinMeter+" berlin acme 110")
	})
}

func TestCopyOfARetiredSiteIsDeletedLater(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		n.meterReads("laboe", "/devices/meter", "100")
		n.contains("the result", n.retire("north", &apiv1.RetireRequest{Path: "/sites/berlin", DeleteHistory: true}), "kept history")
		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		time.Sleep(time.Minute)

		_, err := n.sites("pier@hq").Retire(n.Context(), &apiv1.RetireRequest{Path: "/sites/laboe", DeleteHistory: true})
		n.contains("the refusal", fmt.Sprint(err), "configure on /history")
		for site, meter := range map[string]string{"/north/sites/berlin": berlinMeter, "/sites/laboe": laboeMeter} {
			n.contains("the chart", n.chart("hq", meter), "not-recorded")
			n.retire("hq", &apiv1.RetireRequest{Path: site, DeleteHistory: true})
			n.contains("the chart once it is deleted", n.chart("hq", meter), "not_found")
		}
	})
}

func TestCopiesFollowASiteThatIsDown(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const moved = "/closed/laboe/devices/meter"
		n.create("hq", "/history/all", "history-copy")
		n.meterReads("laboe", "/devices/meter", "100", "110")
		n.restart("hq") // some of the copy is in blocks, and some in memory
		n.meterReads("laboe", "/devices/meter", "120")
		n.must(n.Kill("laboe"))
		time.Sleep(time.Minute)

		n.move("hq", "/sites/laboe", "/closed/laboe", false)
		n.retire("hq", &apiv1.RetireRequest{Path: "/closed/laboe"})
		for range 2 {
			n.same("the chart", n.chart("hq", moved), "100 110 120 not-recorded")
			n.contains("the chart at the old path", n.chart("hq", laboeMeter), "not_found")
			n.restart("hq")
		}
	})
}

func TestRecentCopyOutlastsALostHistory(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.meterReads("laboe", "/devices/meter", "100", "110")
		n.must(n.Kill("laboe"))
		files, _ := filepath.Glob(filepath.Join(n.dir("laboe"), "history.db*"))
		for _, file := range files {
			n.must(os.Remove(file))
		}
		time.Sleep(2 * time.Minute)
		n.restart("laboe")
		time.Sleep(time.Minute)
		n.meterReads("laboe", "/devices/meter", "120")

		n.contains("the chart", n.chart("hq", laboeMeter), "100 110 not-copied 120")
		page, err := n.at("hq").History.History(n.Context(), &apiv1.HistoryRequest{Address: laboeMeter + ":setpoint", Step: "1m"})
		n.must(err)
		n.same("the first rollup", fmt.Sprint(page.GetRollups()[0].GetMax(), page.GetRollups()[0].GetEstimated(), page.GetPartial()), "100 true true")
		n.same("a query for one instant", n.instant("hq", `min_over_time(setpoint{node="laboe"}[1h]) > 0`), "lacks lost")
	})
}

func TestRetiringALiveSiteCopiesItsLastSamples(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/sites", "history-copy", "paths=/sites/**", "every=1h")
		n.meterReads("laboe", "/devices/meter", "100", "110")
		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.same("the chart", n.chart("hq", laboeMeter), "100 110 not-recorded")
	})
}
