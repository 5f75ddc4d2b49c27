package topologies

import (
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"

	"connectrpc.com/connect"
)

// said returns the events that a test has appended and a place finds below a path, as "MESSAGE@PATH". The
// path of a removed device ends with "!".
func (n *alertNetwork) said(place, path string) string {
	n.Helper()
	time.Sleep(time.Second)
	filter := &apiv1.EventFilter{Path: path, Source: "test"}
	found, err := n.at(place).Events.Search(n.Context(), &apiv1.SearchRequest{Filter: filter, Limit: 1000})
	if connect.CodeOf(err) == connect.CodeNotFound {
		return "not found"
	}
	n.must(err)
	counted, err := n.at(place).Events.Count(n.Context(), &apiv1.CountRequest{Filter: filter})
	n.must(err)
	n.same("the count of "+path+" at "+place, int(counted.GetTotal()), len(found.GetEvents()))

	var all []string
	for _, e := range found.GetEvents() {
		all = append(all, e.GetMessage()+"@"+e.GetPath()+map[bool]string{true: "!"}[e.GetRemoved()])
	}
	for _, m := range found.GetMissing() {
		all = append(all, "missing "+m.GetName())
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// audited returns the operations in the audit log of a path, with the last segments of their paths.
func (n *alertNetwork) audited(place, path string) string {
	n.Helper()
	answer, err := n.at(place).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/system", Function: "audit", Texts: map[string]string{"path": path, "outcome": "done"}})
	n.must(err)
	var all []string
	for _, row := range answer.GetResults()[0].GetValue().GetStructValue().AsMap()["rows"].([]any) {
		cells := row.([]any)
		at := cells[5].(string)
		all = append(all, fmt.Sprint(cells[4], " ", at[strings.LastIndex(at, "/")+1:]))
	}
	return strings.Join(all, "; ")
}

// heats returns the values other than 0 that the slot a of a rack has had.
func (n *alertNetwork) heats(place, device string, earlier bool) string {
	n.Helper()
	q := &apiv1.HistoryRequest{Address: device + "/slots/a:heat", From: "2026-01-02T00:00:00Z", Earlier: earlier}
	page, err := n.at(place).History.History(n.Context(), q)
	if err != nil {
		return err.Error()
	}
	var all []string
	for _, s := range page.GetSamples() {
		if heat := s.GetValue().GetNumberValue(); s.GetQuality() == "good" && heat != 0 {
			all = append(all, fmt.Sprint(heat))
		}
	}
	return strings.Join(slices.Compact(all), " ")
}

// heat makes all racks show a value for a while, and then 0.
func (r *rack) heat(value float64) {
	for _, heat := range []float64{value, 0} {
		time.Sleep(5 * time.Second)
		r.put("a", rackRow{"up", heat, 0})
	}
	time.Sleep(5 * time.Second)
}

func (n *alertNetwork) removeBelow(place, path string) {
	n.Helper()
	_, err := n.at(place).Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: path, Below: true})
	n.must(err)
}

func TestRemovedDeviceKeepsItsEventsAtItsLastPath(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const hall = "/north/sites/berlin/devices/hall"
		n.create("hq", "/north/sites/berlin/alerts/said", "alert", "log=event", `when=source == "test"`)
		n.emit("event", "/devices/meter", "test", "one")
		n.move("hq", berlinMeter, hall+"/meter", true)
		n.hideFrom("pier", hall)
		time.Sleep(10 * time.Second)
		n.same("open alerts", len(n.alerts("hq")), 1)
		n.remove("hq", hall+"/meter")
		removal := n.lastChange("hq", hall+"/meter")

		for _, restarted := range []string{"berlin", "north", "hq"} {
			time.Sleep(time.Minute)
			n.same("by its last path", n.said("hq", hall), "one@"+hall+"/meter!")
			n.same("at its owner", n.said("berlin", "/devices"), "one@/devices/hall/meter!")
			n.same("by an earlier path", n.said("hq", berlinMeter), "not found")
			n.same("for a user of its node", n.said("partial@hq", ""), "one@"+hall+"/meter!")
			n.same("for a user from whom its last path is hidden", n.said("pier@hq", ""), "")
			n.same("for that user, by the path", n.said("pier@hq", hall), "not found")
			n.omits("the alerts", fmt.Sprint(n.alerts("hq")), "said")
			n.restart(restarted)
		}

		time.Sleep(time.Minute)
		n.contains("the undo", n.undo("hq", rest.Undo{ID: removal}), `"outcome":"undone"`)
		n.move("hq", hall+"/meter", berlinMeter, true)
		n.same("after it was restored and moved", n.said("hq", ""), "one@"+berlinMeter)
	})
}

func TestNextSiteSeesNoEventsOfARetiredOne(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		event := &apiv1.Event{Source: "test", Message: "one", Severity: "error"}
		_, err := n.at("laboe").Events.Append(n.Context(), &apiv1.AppendRequest{Log: "alert", Path: "/devices/meter", Events: []*apiv1.Event{event}})
		n.must(err)
		time.Sleep(time.Minute)
		found := func() int {
			page, err := n.at("pier@hq").Events.Search(n.Context(), &apiv1.SearchRequest{Log: "alert", Filter: &apiv1.EventFilter{Source: "test"}})
			n.must(err)
			return len(page.GetEvents())
		}
		n.same("events of the site", found(), 1)

		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.callLinks("hq", "continue_site", "mount=/sites/laboe")
		n.linkSpare("hq", "laboe", "/sites/laboe")
		n.same("events for a user of the next site", found(), 0)
	})
}

func TestRenamingAFolderKeepsItsRemovedDevicesHidden(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const vault, safe = "/north/sites/berlin/devices/vault", "/north/sites/berlin/devices/safe"
		n.create("hq", vault+"/door", "simulator")
		n.move("hq", berlinMeter, vault+"/meter", true)
		n.hideFrom("pier", vault)
		n.emit("event", "/devices/vault/meter", "test", "one")
		n.remove("hq", vault+"/meter")

		n.move("hq", vault, safe, true)
		n.same("for an administrator", n.said("hq", ""), "one@"+vault+"/meter!")
		n.same("for a user from whom the folder is hidden", n.said("pier@hq", ""), "")
		n.same("that user sees the renamed folder", n.exists("pier@hq", safe+"/door"), false)
	})
}

func TestFolderThatWasNeverCreatedIsEditedLikeAnyOther(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		for place, root := range map[string]string{"hq": kielRoot, "laboe": ""} {
			for _, name := range []string{"tagged", "moved", "removed"} {
				n.create(place, root+"/devices/"+name+"/pump", "simulator")
			}
			n.tag(place, root+"/devices/tagged", "acme")
			pump, err := n.at(place).Tree.Describe(n.Context(), &apiv1.DescribeRequest{Path: root + "/devices/tagged/pump"})
			n.must(err)
			n.same("the inherited tag", pump.GetTags()["customer"], "acme")

			n.move(place, root+"/devices/moved", root+"/devices/works", true)
			n.same("the device has moved", n.exists(place, root+"/devices/works/pump") && !n.exists(place, root+"/devices/moved/pump"), true)

			_, err = n.at(place).Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: root + "/devices/removed"})
			n.contains("a removal without below", fmt.Sprint(err), "below")
			n.removeBelow(place, root+"/devices/removed")
			n.same("the removed device exists", n.exists(place, root+"/devices/removed/pump"), false)
			batch, _, _ := strings.Cut(n.lastChange(place, root+"/devices/removed"), ".")
			n.contains("the undo", n.undo(place, rest.Undo{ID: batch}), `"outcome":"undone"`)
			n.same("the restored device exists", n.exists(place, root+"/devices/removed/pump"), true)
		}

		n.hideFrom("pier", kielRoot+"/devices/removed/pump")
		for _, path := range []string{kielRoot + "/devices/removed", kielRoot + "/devices/none"} {
			_, err := n.at("pier@hq").Tree.Remove(n.Context(), &apiv1.RemoveRequest{Path: path, Below: true})
			n.contains("for a user who sees nothing below it", fmt.Sprint(err), "not_found")
		}
	})
}

func TestOverridesGoAndReturnWithTheirDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const hall, works = "/sites/berlin/devices/hall", "/sites/berlin/devices/works"
		isAlerted := func(device string) bool {
			time.Sleep(2 * time.Minute)
			return slices.ContainsFunc(n.alerts("hq"), func(a *apiv1.Alert) bool { return a.GetActive() && a.GetPath() == device+"/slots/a" })
		}
		n.create("hq", hall+"/other", "rack")
		n.create("hq", hall+"/lab", "rack", "address=lab", "poll_interval=2s")
		r.heat(31)
		n.mustCallChecks("hq", "set", "path=/devices/hall/lab/slots/a", "check=heat", "enabled=false")
		n.mustCallChecks("hq", "set", "path=/devices/r1", "check=heat", "enabled=false")
		n.remove("hq", hall+"/lab")
		removal := n.lastChange("hq", hall+"/lab")

		n.create("hq", hall+"/lab", "rack", "address=core", "poll_interval=2s")
		r.put("a", rackRow{"up", 90, 0})
		n.same("a new device at its path has an alert", isAlerted(hall+"/lab"), true)
		n.same("a device with an override has one", isAlerted("/sites/berlin/devices/r1"), false)

		n.remove("hq", hall+"/lab")
		n.move("hq", hall, works, true)
		n.contains("the undo", n.undo("hq", rest.Undo{ID: removal}), `"outcome":"undone"`)
		n.same("it is in the renamed folder", n.exists("hq", works+"/lab") && !n.exists("hq", hall+"/lab"), true)
		n.same("the restored device has an alert", isAlerted(works+"/lab"), false)
		n.same("its neighbour has one", isAlerted(works+"/other"), true)
		n.same("the history of its part", n.heats("hq", works+"/lab", false), "20 31 90")
	})
}

func TestNewDeviceContinuesAHistoryOnlyWithTheSameAddress(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const device = "/sites/berlin/devices/meter"
		replace := func(address string, heat float64) {
			n.remove("hq", device)
			n.create("hq", device, "rack", "address="+address, "poll_interval=2s")
			r.heat(heat)
		}
		r.heat(0)
		n.create("hq", "/history/all", "history-copy")
		n.create("hq", device, "rack", "address=one", "poll_interval=2s")
		r.heat(1)
		replace("ONE", 2)
		n.same("with the same address", n.heats("hq", device, false), "1 2")
		n.same("the mark", fmt.Sprint(n.get("hq", device+":earlier_device")), "<nil>")
		n.emit("event", "/devices/meter", "test", "old")

		replace("two", 3)
		for range 2 {
			n.same("with another address", n.heats("hq", device, false), "3")
			n.same("with the earlier device", n.heats("hq", device, true), "1 2 3")
			chart, err := n.at("hq").History.History(n.Context(), &apiv1.HistoryRequest{Address: device + "/slots/a:heat", From: "2026-01-02T00:00:00Z"})
			n.must(err)
			n.contains("the chart's notice", fmt.Sprint(chart.GetWarnings()), "an earlier device")
			n.omits("the chart's notice, which the console shows as plain text", fmt.Sprint(chart.GetWarnings()), "`")
			n.same("the mark", n.get("hq", device+":earlier_device"), "/devices/meter")
			n.same("the events", n.said("hq", device), "old@"+device+"!")
			n.restart("berlin")
			time.Sleep(time.Minute)
		}
		n.refusesSet("hq", device+":earlier_device", "/devices/r1", "only the node sets it")

		const moved = device + "2"
		n.move("hq", device, moved, true)
		r.heat(4)
		n.same("the moved device", n.heats("hq", moved, true), "3 4")
		n.same("what stays at the path, at its owner", n.heats("berlin", "/devices/meter", false), "1 2")
		n.same("what stays at the path", n.heats("hq", device, false), "1 2")

		_, err := n.at("hq").Tree.Set(n.Context(), &apiv1.SetRequest{Address: moved + ":earlier_device"})
		n.must(err)
		for range 2 {
			time.Sleep(time.Minute)
			n.same("once they are joined", n.heats("hq", moved, false), "1 2 3 4")
			n.same("the events then", n.said("berlin", "/devices"), "old@/devices/meter2")
			n.restart("berlin")
		}
	})
}

func TestClosedAlertsAndAuditRowsFollowAMove(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const hall = "/north/sites/berlin/devices/hall"
		n.create("berlin", "/alerts/high", "alert", "watch=/devices/**:setpoint", "when=value > 200", "severity=critical", "close_after=0s")
		n.create("hq", hall+"2", "simulator")
		n.remove("hq", hall+"2")
		n.meterReads("hq", berlinMeter, "300")
		id := n.alerts("hq")[0].GetId()
		n.move("hq", berlinMeter, hall+"2", true)
		n.move("hq", hall+"2", hall, true)
		n.acknowledgeAll("hq")
		n.meterReads("hq", hall, "100")
		n.create("hq", berlinMeter, "simulator")
		n.hideFrom("pier", berlinMeter)
		n.hideFrom("kiel", hall)

		closed := func(place string) string {
			got, err := n.at(place).Alerts.GetAlert(n.Context(), &apiv1.GetAlertRequest{Id: id})
			if err != nil {
				return "hidden"
			}
			a := got.GetAlert()
			return fmt.Sprint(a.GetSeverity(), " ", a.GetPath(), " ", a.GetDevice(), " ", a.GetRemoved())
		}
		n.meterReads("hq", hall, "400", "100") // the next occurrence replaces its record
		n.same("the closed alert", closed("hq"), "critical "+hall+" "+hall+" false")
		n.same("for a user of the new place", closed("pier@hq"), closed("hq"))
		n.same("for a user of the old place", closed("kiel@hq"), "hidden")

		n.same("the audit log at hq", n.audited("hq", hall), "set meter; move meter; move hall2; set hall; set hall; set hall")
		n.contains("the audit log of its owner", n.audited("berlin", "/devices/hall"), "set meter; move meter; move hall2; set hall")
		n.omits("the audit log of its owner", n.audited("berlin", "/devices/hall"), "remove")

		n.remove("hq", hall)
		n.create("hq", hall, "simulator")
		n.same("once another device has its path", closed("hq"), "critical "+hall+"  true")
	})
}

func TestHandedOverDeviceKeepsItsEventsAndAcknowledgements(t *testing.T) {
	needs.Time(t)
	r := newTold(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const pump = "/sites/laboe/devices/pump"
		n.create("berlin", "/alerts/low", "alert", "watch=/devices/meter:setpoint", "when=value < 1", "message=low")
		n.create("hq", "/alerts/central", "alert", "watch="+berlinMeter+":setpoint", "when=value < 1", "message=central", "delay=16m")
		n.emit("event", "/devices/meter", "test", "one")
		time.Sleep(17 * time.Minute)
		for _, a := range n.alerts("hq") {
			_, err := n.act("hq", &apiv1.ActOnAlertRequest{Id: a.GetId(), Action: "acknowledge", Comment: "ordered"})
			n.must(err)
		}
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "paths=/sites/laboe")

		n.contains("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: berlinMeter, To: pump}), "alerts that are being handled: 1")
		r.expect(n, 17*time.Minute, "")
		var got []string
		for _, a := range n.alerts("hq") {
			detail, err := n.at("hq").Alerts.GetAlert(n.Context(), &apiv1.GetAlertRequest{Id: a.GetId()})
			n.must(err)
			last := detail.GetTimeline()[len(detail.GetTimeline())-1]
			n.same("it is acknowledged", a.GetAcknowledged(), true)
			got = append(got, fmt.Sprint(a.GetMessage(), " ", a.GetPath(), " ", last.GetText()))
		}
		slices.Sort(got)
		const comment = " " + pump + " acknowledged by admin@hq before the handover: ordered"
		n.same("the alerts", strings.Join(got, "; "), "central"+comment+"; low"+comment)

		n.same("its events", n.said("hq", pump), "one@"+pump)
		n.same("for a user of the new site", n.said("pier@hq", ""), "one@"+pump)
		n.same("at the old path", n.said("hq", "/north/sites/berlin"), "")
		n.contains("its audit rows", n.audited("hq", pump), "handover meter")
		n.Cut("north", "hq")
		time.Sleep(time.Minute)
		n.contains("without the old site", n.said("hq", pump), "missing berlin")
	})
}

func TestRemovingTheNewDeviceCancelsAQueuedHandover(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("laboe", "/alerts/high", "alert", "watch=/devices/meter:setpoint", "when=value > 200")
		n.meterReads("laboe", "/devices/meter", "100")
		n.Cut("laboe", "hq")
		time.Sleep(2 * time.Minute)
		n.contains("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: kielMeter}), "queued")
		n.remove("kiel", "/devices/meter")
		time.Sleep(time.Second)
		n.Heal("laboe", "hq")
		time.Sleep(5 * time.Minute)

		n.same("the old device and its definition exist", n.exists("laboe", "/devices/meter") && n.exists("laboe", "/alerts/high"), true)
		n.same("its chart", n.chart("hq", laboeMeter), "100")
		n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: "/devices/meter"})
	})
}

func TestInterruptedHandoverIsResumed(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/history/all", "history-copy")
		n.create("laboe", "/alerts/high", "alert", "watch=/devices/meter:setpoint", "when=value > 200")
		n.meterReads("laboe", "/devices/meter", "100")

		// Once it has created the new device, the handover waits for the copy, and that for a silent region.
		const meter = "/devices/meter"
		n.Cut("north", "hq")
		failure := make(chan error)
		sites := n.sites("hq")
		go func() {
			_, err := sites.HandOver(n.Context(), &apiv1.HandOverRequest{Path: laboeMeter, To: meter})
			failure <- err
		}()
		time.Sleep(time.Second)
		n.restart("hq")
		n.same("it was interrupted", <-failure != nil, true)
		n.Heal("north", "hq")
		time.Sleep(time.Minute)
		n.same("both exist", n.exists("laboe", meter) && n.exists("hq", meter), true)

		n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: meter})
		n.meterReads("hq", meter, "110")
		n.same("the old device exists", n.exists("laboe", meter), false)
		n.same("the definition was carried", n.exists("hq", "/alerts/high"), true)
		n.same("the chart", strings.ReplaceAll(n.chart("hq", meter), "node-stopped ", ""), "100 110")
	})
}

func TestRouteTakesTheCopyOfItsDefinition(t *testing.T) {
	needs.Time(t)
	r := newTold(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops", "definitions=/**/alerts/hot")
		n.create("berlin", "/alerts/hot", "alert", "watch=/devices/*:setpoint", "when=value > 80", "except=/devices/x:setpoint, /devices/meter:setpoint")
		n.create("berlin", "/alerts/hot-meter-ab12", "alert", "watch=/devices/meter:setpoint", "when=value > 90", "message=copy")
		n.create("berlin", "/alerts/hot-water", "alert", "watch=/devices/**:setpoint", "when=value > 90", "message=other")
		n.set("hq", berlinMeter+":setpoint", "95")
		r.expect(n, 5*time.Minute, "raised copy 95")
	})
}

func TestUpgradeShowsNoEventsOfDevicesThatWereRemovedBefore(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, _ *rack) {
		useAndRemove := func(name string) {
			n.create("berlin", "/devices/"+name, "rack")
			time.Sleep(time.Second)
			n.emit("event", "/devices/"+name, "test", name)
			n.remove("berlin", "/devices/"+name)
		}
		useAndRemove("before")
		n.upgradeFrom("berlin", "0.6.0", "/none")
		time.Sleep(time.Minute)
		useAndRemove("after")
		n.restart("berlin")
		time.Sleep(time.Minute)

		n.same("for an administrator of the node", n.said("berlin", ""), "after@/devices/after! before@!")
		n.same("above", n.said("hq", ""), "after@/sites/berlin/devices/after!")
	})
}
