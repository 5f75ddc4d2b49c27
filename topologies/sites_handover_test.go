package topologies

import (
	"fmt"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func (n *alertNetwork) handOver(place string, q *apiv1.HandOverRequest) string {
	n.Helper()
	done, err := n.sites(place).HandOver(n.Context(), q)
	n.must(err)
	return reportText(done.GetReferences())
}

// today returns a meter's rollup of the day.
func (n *alertNetwork) today(place, meter string) *apiv1.HistoryRollup {
	n.Helper()
	page, err := n.at(place).History.History(n.Context(), &apiv1.HistoryRequest{Address: meter + ":setpoint", From: "2026-01-02T00:00:00Z", Step: "1d"})
	n.must(err)
	return page.GetRollups()[0]
}

func TestHandedOverDeviceKeepsItsPastAndItsAlerts(t *testing.T) {
	needs.Time(t)
	r := newTold(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "paths="+berlinMeter)
		n.create("berlin", "/alerts/high", "alert", "watch=/devices/meter:setpoint", "when=value > 200", "message=high")
		n.create("berlin", "/alerts/both", "alert", "watch=/devices/meter:setpoint", "when=value > 900", "on_raise=call /devices/horn:reset")
		n.create("berlin", "/alerts/every", "alert", "watch=/devices/*:setpoint", "when=value > 900")
		n.create("kiel", "/alerts/every", "alert", "watch=/devices/*:setpoint", "when=value > 999")
		n.create("north", "/alerts/region", "alert", "watch=/sites/berlin/devices/meter:setpoint", "when=value > 900")
		n.meterReads("berlin", "/devices/meter", "100", "110")
		before := n.today("hq", berlinMeter).GetCount()

		const report = `
not-rewritten north /north/alerts/region:watch /sites/berlin/devices/meter>
not-rewritten berlin /north/sites/berlin/alerts/both:watch /devices/meter>
deselected berlin /north/sites/berlin/alerts/every:watch /devices/*>
carried berlin /north/sites/berlin/alerts/high:watch /devices/meter>/devices/hall
rewritten hq /routes/ops:paths /north/sites/berlin/devices/meter>/north/sites/kiel/devices/hall
rewritten hq /users/partial:rules /north/sites/berlin/devices/meter/*>/north/sites/kiel/devices/hall/*
rights hq /users/kiel:rules none>configure`
		const moved = "/north/sites/kiel/devices/hall"
		n.same("the preview", n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: moved, DryRun: true}), report)
		n.same("the new device exists after a preview", n.exists("kiel", "/devices/hall"), false)
		n.same("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: moved}), report)
		n.same("the old device exists", n.exists("berlin", "/devices/meter") || n.exists("berlin", "/alerts/high"), false)
		n.same("the interval", n.get("kiel", "/devices/hall:poll_interval"), "1m0s")

		n.meterReads("kiel@hq", moved, "125", "250")
		r.expect(n, time.Minute, "raised high 250")
		for range 2 {
			n.same("the chart", n.chart("kiel@hq", moved), "100 110 125 250")
			n.same("a query", n.instant("hq", `max_over_time(setpoint{customer="acme"}[1d] offset 6m)`), moved+" kiel acme 110")
			n.same("an aggregation", n.instant("hq", `sum(max_over_time(setpoint{customer="acme"}[1d] offset 6m))`), "110")
			day, own := n.today("hq", moved), n.today("kiel", "/devices/hall").GetCount()
			n.same("the rollup of the day", fmt.Sprint(day.GetCount(), day.GetMax(), day.GetEstimated()), fmt.Sprint(before+own, 250, false))
			n.restart("hq")
			time.Sleep(10 * time.Second)
		}

		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		n.same("the chart without the old site", n.chart("hq", moved), "not-copied 125 250")
	})
}

func TestDeviceOfADeadProbeIsHandedOver(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		n.tag("laboe", "/devices/meter", "harbour")
		n.meterReads("laboe", "/devices/meter", "100", "110")
		n.must(n.Kill("laboe"))
		time.Sleep(2 * time.Minute)

		n.contains("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: kielMeter}), "queued laboe "+laboeMeter)
		_, err := n.sites("hq").HandOver(n.Context(), &apiv1.HandOverRequest{Path: laboeMeter, To: "/devices/meter"})
		n.contains("a second handover of the old device", fmt.Sprint(err), "has been handed over")
		n.meterReads("hq", kielMeter, "120")
		const once = `count(max_over_time(setpoint{customer="harbour"}[1d] offset 5m))`
		n.same("the chart", n.chart("hq", kielMeter), "100 110 not-copied 120")
		n.same("the number of series while the old one is stale", n.instant("hq", once), "1")

		n.cancelQueued("hq")
		n.move("hq", "/sites/laboe", "/closed/laboe", false)
		n.retire("hq", &apiv1.RetireRequest{Path: "/closed/laboe"})
		n.restart("hq")
		time.Sleep(10 * time.Second)
		n.same("the chart once the site is retired", n.chart("hq", kielMeter), "100 110 not-recorded 120")
		n.same("the number of series then", n.instant("hq", once), "1")

		// A second handover keeps the first one's past.
		n.handOver("hq", &apiv1.HandOverRequest{Path: kielMeter, To: "/devices/meter"})
		n.meterReads("hq", "/devices/meter", "130")
		n.same("the chart after another handover", n.chart("hq", "/devices/meter"), "100 110 not-recorded 120 130")
	})
}

func TestAnotherDeviceAtTheOldPathSharesNoHistory(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.meterReads("berlin", "/devices/meter", "100", "110", "120")
		n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: kielMeter})
		n.meterReads("hq", kielMeter, "130")
		n.create("hq", berlinMeter, "simulator", "poll_interval=1m")
		time.Sleep(10 * time.Minute)

		n.must(n.Kill("kiel"))
		n.meterReads("hq", berlinMeter, "7")
		n.restart("kiel")
		time.Sleep(time.Minute)
		n.same("the chart of the first", n.chart("hq", kielMeter), "100 110 120 130 node-stopped")
		n.same("the second's value in the first", n.instant("hq", `max_over_time((setpoint{node="kiel"} == 7)[1h:10s])`), "lacks node-stopped")
		n.same("the chart of the second", n.chart("hq", berlinMeter), "no-data not-recorded 7")
		n.same("the sum before the handover", n.instant("hq", `sum(max_over_time(setpoint{node=~"berlin|kiel"}[1h] offset 16m))`), "120")
	})
}

func TestHandedOverPastOutlivesTheNewProbe(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const pump, once = "/sites/laboe/devices/pump", `count(max_over_time(setpoint[1h] offset 10m) == 100)`
		n.create("hq", "/history/all", "history-copy")
		n.meterReads("berlin", "/devices/meter", "100")
		time.Sleep(10 * time.Minute)
		n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: pump})
		n.meterReads("hq", pump, "110")

		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.same("the chart of the retired site", n.chart("hq", pump), "100 110 not-recorded")
		n.same("the number of series", n.instant("hq", once), "1")
		n.callLinks("hq", "continue_site", "mount=/sites/laboe")
		n.linkSpare("hq", "laboe", "/sites/laboe")
		n.create("hq", pump, "simulator", "poll_interval=1m")
		n.meterReads("hq", pump, "120")
		n.same("the chart of the new probe", n.chart("hq", pump), "100 110 not-recorded 120")
		n.same("the number of series then", n.instant("hq", once), "1")

		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe", DeleteHistory: true})
		n.contains("the chart once it is deleted", n.chart("hq", pump), "not_found")
		n.same("the old site's own past", n.chart("hq", berlinMeter), "100 not-recorded")
	})
}

func TestHandoverKeepsTagsAndLeavesChildrenPolled(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const switchAt, moved = "/north/sites/berlin/devices/hall/switch", "/north/sites/kiel/devices/switch"
		n.create("berlin", "/devices/hall", "folder")
		n.create("berlin", "/devices/hall/switch", "simulator", "points=1", "parent=/devices/meter")
		n.create("berlin", "/devices/child", "simulator", "points=1", "parent=/devices/hall/switch")
		n.create("berlin", "/checks/hall", "check-override", "check=temperature", "target=/devices/hall", "warning=50")
		n.tag("berlin", "/devices/hall", "hall")
		n.tag("laboe", "/devices", "pier")
		time.Sleep(10 * time.Second)

		preview, err := n.catalog("hq").PreviewMove(n.Context(), &apiv1.PreviewMoveRequest{Path: switchAt, To: "/north/sites/berlin/devices/switch"})
		n.must(err)
		n.contains("the preview of a move", reportText(preview.GetReferences()), "tag hq "+switchAt+": customer=hall>")
		elsewhere := n.handOver("hq", &apiv1.HandOverRequest{Path: switchAt, To: "/sites/laboe/devices/switch", DryRun: true})
		n.contains("the preview", elsewhere, "tag berlin "+switchAt+": customer=hall>customer=pier")

		n.contains("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: switchAt, To: moved}),
			"not-rewritten berlin "+switchAt+":parent", "carried berlin "+switchAt+": customer=hall>customer=hall",
			"deselected berlin /north/sites/berlin/checks/hall: temperature>", "rewritten berlin /north/sites/berlin/devices/child:parent")
		n.expect(2*time.Minute, "hq")
		n.same("the state of the child", n.get("berlin", "/devices/child:state"), "ok")
		n.same("the device by its tag", n.instant("hq", `polls{customer="hall"} > bool 0`), moved+" kiel hall 1")
	})
}

func TestOldProbeRemovesADeviceWhenItReturns(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.meterReads("berlin", "/devices/meter", "100")
		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		n.contains("the report", n.handOver("north", &apiv1.HandOverRequest{Path: "/sites/berlin/devices/meter", To: "/sites/kiel/devices/meter"}), "queued")
		n.meterReads("hq", kielMeter, "110")

		n.Heal("berlin", "north")
		time.Sleep(3 * time.Minute)
		n.same("the old device exists", n.exists("berlin", "/devices/meter"), false)
		n.same("the chart a tier above", n.chart("hq", kielMeter), "100 110")
		n.same("the number of series there", n.instant("hq", `count(max_over_time(setpoint{customer="acme"}[1d] offset 7m))`), "1")
		n.same("a rollup in which both polled is estimated", n.today("hq", kielMeter).GetEstimated(), true)
	})
}

func TestDeviceThatItsOldProbeKeepsIsNamed(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.meterReads("laboe", "/devices/meter", "100")
		n.Cut("laboe", "hq")
		time.Sleep(time.Minute)
		n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: kielMeter})
		n.cancelQueued("hq")
		n.Heal("laboe", "hq")
		time.Sleep(2 * time.Minute)
		n.meterReads("laboe", "/devices/meter", "110")

		n.contains("the chart of the old device", n.chart("hq", laboeMeter), "110")
		n.same("the number of series before", n.instant("hq", `count(max_over_time(setpoint[1h] offset 6m) == 100)`), "1")
		checks, err := n.at("hq").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: "doctor"})
		n.must(err)
		n.contains("the health checks", fmt.Sprint(checks), laboeMeter+" was handed over")
	})
}

// cancelQueued cancels the latest queued request.
func (n *alertNetwork) cancelQueued(place string) {
	n.Helper()
	queued, err := n.at(place).Tree.Requests(n.Context(), &apiv1.RequestsRequest{})
	n.must(err)
	_, err = n.at(place).Tree.CancelRequest(n.Context(), &apiv1.CancelRequestRequest{Id: queued.GetRequests()[0].GetId()})
	n.must(err)
}

func TestBillOutlivesAHandoverARetirementAndAMove(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		for _, site := range []string{"berlin", "laboe"} {
			n.meterReads(site, "/devices/meter", "100", "110")
			n.create(site, "/reports/swap", "meter-change", "meter=/devices/meter:setpoint", "time="+time.Now().Add(-time.Second).Format(time.RFC3339), "old_reading=115", "new_reading=50")
			n.meterReads(site, "/devices/meter", "60", "20")
			n.create(site, "/reports/net", "meter-type", "paths=/devices/*", "variables=setpoint", "meter_type=net")
		}
		total := func(meter string) string {
			report := n.report("hq", "type=consumption&step=none&variables=setpoint&period=today&paths="+meter)
			_, row, _ := strings.Cut(report, meter+":setpoint,")
			return strings.Split(row+",,,", ",")[2]
		}
		n.same("the bills", total(berlinMeter)+" "+total(laboeMeter), "85 85")

		n.set("hq", berlinMeter+":enabled", "false") // a new simulator would read 0, unlike a meter
		n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: kielMeter})
		n.retire("north", &apiv1.RetireRequest{Path: "/sites/berlin"})
		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.move("hq", "/north", "/de/north", false)
		time.Sleep(time.Minute)
		n.same("the bills afterwards", total("/de"+kielMeter)+" "+total(laboeMeter), "85 85")
	})
}

func TestHandoverNeedsRightsAndSecrets(t *testing.T) {
	needs.Time(t)
	var password atomic.Value
	web := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		_, given, _ := r.BasicAuth()
		password.Store(given)
		w.Header().Set("Connection", "close")
	}))
	t.Cleanup(web.Close)
	inSiteNetwork(t, func(n *alertNetwork) {
		const from, to = "/north/sites/berlin/devices/web", "/north/sites/kiel/devices/web"
		n.create("berlin", "/devices/web", "http", "url="+web.URL, "username=monitor", "password=old", "poll_interval=1h")
		n.create("berlin", "/devices/open", "http", "url="+web.URL, "enabled=false")
		for site, scale := range map[string]string{"berlin": "1", "kiel": "0.1"} {
			n.create(site, "/profiles/tank", "device-profile", "source=kind: push\npoints:\n  level: {path: $.level, scale: "+scale+"}\n")
		}
		n.create("berlin", "/devices/tank", "push", "profile=tank")
		n.create("kiel", "/devices/taken", "simulator")
		time.Sleep(10 * time.Second)

		secret := map[string]string{"password": "new"}
		for _, c := range []struct {
			place, want string
			q           *apiv1.HandOverRequest
		}{
			{"kiel@hq", "not_found", &apiv1.HandOverRequest{Path: berlinMeter, To: kielMeter}},
			{"kiel@hq", "configure is needed at the new path", &apiv1.HandOverRequest{Path: "/north/sites/kiel/devices/taken", To: berlinMeter}},
			{"partial@hq", "hidden from you", &apiv1.HandOverRequest{Path: berlinMeter, To: kielMeter}},
			{"hq", "already exists", &apiv1.HandOverRequest{Path: berlinMeter, To: "/north/sites/kiel/devices/taken"}},
			{"hq", "use banyan move", &apiv1.HandOverRequest{Path: berlinMeter, To: berlinMeter + "2"}},
			{"hq", "only a device", &apiv1.HandOverRequest{Path: "/north/sites/berlin/devices", To: kielMeter}},
			{"hq", "tenant", &apiv1.HandOverRequest{Path: berlinMeter, To: "/tenants/acme/devices/meter"}},
			{"hq", "kiel has a different profile called tank", &apiv1.HandOverRequest{Path: "/north/sites/berlin/devices/tank", To: kielMeter}},
			{"hq", "may have", &apiv1.HandOverRequest{Path: from, To: to}},
			{"hq", "has no secret", &apiv1.HandOverRequest{Path: from, To: to, Secrets: map[string]string{"url": "x"}}},
			{"hq", "web:username: it is missing", &apiv1.HandOverRequest{Path: "/north/sites/berlin/devices/open", To: to, Secrets: secret}},
			{"hq", "set secrets to true", &apiv1.HandOverRequest{Path: from, To: "/sites/laboe/devices/web", Secrets: secret}},
		} {
			_, err := n.sites(c.place).HandOver(n.Context(), c.q)
			n.contains("the refusal of "+c.q.GetTo(), fmt.Sprint(err), c.want)
		}
		n.same("the old devices run", fmt.Sprint(n.get("berlin", "/devices/web:enabled"), n.get("berlin", "/devices/meter:enabled")), "true true")

		n.handOver("hq", &apiv1.HandOverRequest{Path: from, To: to, Secrets: secret})
		time.Sleep(time.Minute)
		n.same("the password that the new node sends", password.Load(), "new")
	})
}

func TestOldPathOfAHandedOverDeviceStaysHidden(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const from, to = "/north/sites/berlin/devices/vault", "/north/sites/kiel/devices/vault"
		n.create("berlin", "/devices/vault", "simulator")
		const columns = `[{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}]`
		n.set("hq", "/users/partial:rules", `{"columns": `+columns+`, "rows": [["`+from+`/**", "none"], ["/**", "view"]]}`)
		time.Sleep(10 * time.Second)

		n.handOver("hq", &apiv1.HandOverRequest{Path: from, To: to})
		n.contains("the rules", fmt.Sprint(n.get("hq", "/users/partial:rules")), from+"/** none", to+"/** none")
	})
}

func TestParentOfAHiddenDeviceIsNotHandedOver(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const from, to = "/north/sites/berlin/devices/switch", "/north/sites/kiel/devices/switch"
		n.create("berlin", "/devices/switch", "simulator")
		n.create("berlin", "/devices/vault", "simulator", "parent=/devices/switch")
		const columns = `[{"name": "pattern", "type": "string"}, {"name": "right", "type": "string"}]`
		n.set("hq", "/users/partial:rules", `{"columns": `+columns+`, "rows": [["/north/sites/berlin/devices/vault/**", "none"], ["/**", "configure"]]}`)
		time.Sleep(10 * time.Second)

		expectRefusal := func(place string) {
			t.Helper()
			_, err := n.sites(place).HandOver(n.Context(), &apiv1.HandOverRequest{Path: from, To: to})
			n.contains("the answer to "+place, fmt.Sprint(err), "switch is the parent of a device that is hidden from you")
			n.same("the new device exists", n.exists("kiel", "/devices/switch"), false)
		}
		expectRefusal("partial@hq")
		_, err := n.at("partial@hq").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: from, Below: true})
		n.contains("the answer to a removal", fmt.Sprint(err), "hidden from you")

		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		expectRefusal("partial@hq")
		n.Heal("berlin", "north")

		n.set("berlin", "/exports/north:paths", "/system,/devices,/devices/switch/**")
		time.Sleep(2 * time.Minute)
		expectRefusal("hq")
		n.same("the state of the child", n.get("berlin", "/devices/vault:state"), "ok")
	})
}
