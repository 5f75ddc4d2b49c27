package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestNextSiteInheritsNothingUnlessItContinues(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		refuses := func(want, place, mount string) {
			n.Helper()
			n.refusesLinks(want, place, "invite", "name=next", "role=consumer", "mount="+mount, "addresses="+linksAddress(place))
		}
		n.create("hq", "/history/sites", "history-copy", "paths=/sites/**")
		n.meterReads("laboe", "/devices/meter", "100")
		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe"})
		n.restart("hq")
		for _, mount := range []string{"/sites/laboe", "/sites", "/sites/laboe/devices"} {
			refuses("would inherit the settings that name it and its history", "hq", mount)
		}
		_, err := n.catalog("hq").Move(n.Context(), &apiv1.MoveRequest{Path: "/north", To: "/sites/laboe"})
		n.contains("a move there", fmt.Sprint(err), "a site was retired at /sites/laboe")
		n.refusesLinks("not_found", "pier@hq", "continue_site", "mount=/sites/laboe")
		n.refusesLinks("no mount point", "hq", "continue_site", "mount=/")

		n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe", DeleteHistory: true})
		n.contains("what is left", n.retire("hq", &apiv1.RetireRequest{Path: "/sites/laboe", DryRun: true}), "left setting /users/pier:rules")
		refuses("would inherit the settings that name it", "hq", "/sites/laboe")
		n.remove("hq", "/users/pier")
		n.linkSpare("hq", "laboe", "/sites/laboe")
		n.create("hq", laboeMeter, "simulator", "poll_interval=1m")
		n.meterReads("hq", laboeMeter, "140")
		n.omits("the chart of the next site", n.chart("hq", laboeMeter), "100")

		// A region cannot see what the tier above has, and each retirement needs a word of its own.
		n.callLinks("north", "continue_site", "mount=/sites/berlin")
		n.retire("north", &apiv1.RetireRequest{Path: "/sites/berlin"})
		refuses("the nodes above", "north", "/sites/berlin")
		n.callLinks("north", "continue_site", "mount=/sites/berlin")
		n.move("north", "/sites/kiel", "/sites/berlin", true)
	})
}

func TestNoTiersAssignmentBringsAHandedOverDeviceBack(t *testing.T) {
	needs.Time(t)
	const file = "file=contexts: {/devices/pump: {kind: simulator, settings: {poll_interval: 1m}}}"
	for _, c := range []struct{ name, assigner, sites, place, root string }{
		{"above", "hq", "/north/sites/*", "north", ""},
		{"between", "north", "/sites/*", "hq", "/north"},
	} {
		t.Run(c.name, func(t *testing.T) {
			inSiteNetwork(t, func(n *alertNetwork) {
				n.set("kiel", "/system:accept_fleet", "true")
				n.create(c.assigner, "/fleet/base", "fleet-assignment", "sites="+c.sites, "enforce=true", file)
				time.Sleep(time.Minute)
				n.handOver(c.place, &apiv1.HandOverRequest{Path: c.root + "/sites/kiel/devices/pump", To: c.root + "/sites/berlin/devices/pump"})
				n.restart("kiel")
				time.Sleep(2 * time.Minute)
				n.same("the old device exists", n.exists("kiel", "/devices/pump"), false)
				status, err := n.at(c.assigner).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/fleet/base", Function: "status"})
				n.must(err)
				n.contains("the assignment", status.String(), "failed", "handed over to another node")

				n.create("kiel", "/devices/pump", "simulator")
				n.remove("kiel", "/devices/pump")
				time.Sleep(5 * time.Minute) // longer than its backoff
				n.same("it is assigned again once a user has created it", n.exists("kiel", "/devices/pump"), true)
			})
		})
	}
}

func TestHandedOverRowsKeepTheirPaths(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const old, heir = "/sites/berlin/devices/meter", "/devices/meter"
		r.put("x 1", rackRow{"up", 1, 0})
		n.create("hq", old, "rack", "poll_interval=2s")
		time.Sleep(10 * time.Second)
		r.change(func() { delete(r.rows, "x 1") })
		r.put("x/1", rackRow{"up", 2, 0})
		time.Sleep(10 * time.Second)
		rows := func(device string) string {
			list, err := n.at("hq").Tree.List(n.Context(), &apiv1.ListRequest{Path: device + "/slots"})
			n.must(err)
			var all []string
			for _, e := range list.GetEntries() {
				all = append(all, strings.TrimPrefix(e.GetPath(), device))
			}
			return strings.Join(all, " ")
		}
		before := rows(old)
		n.contains("the row that came second", before, "/slots/x-1-")

		n.handOver("hq", &apiv1.HandOverRequest{Path: old, To: heir})
		time.Sleep(10 * time.Second)
		n.same("the rows at the new node", rows(heir), before)
		n.restart("hq")
		time.Sleep(10 * time.Second)
		n.same("the rows after its restart", rows(heir), before)
	})
}

func TestMoveNamesSettingsWithPathsOfAnotherNode(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		const file = "file=contexts:\n  /devices/meter:\n    settings: {poll_interval: 1m}\n"
		n.set("berlin", "/system:accept_fleet", "true")
		time.Sleep(10 * time.Second)
		n.create("hq", "/fleet/base", "fleet-assignment", "sites=/**", file)
		n.create("hq", "/fleet/other", "fleet-assignment", "sites=/sites/*", file)
		n.set("north", "/mounts/berlin:copy_where", `path != "/devices/meter"`)
		n.set("north", "/mounts/kiel:copy_where", `path != "/devices/meter"`)

		preview, err := n.catalog("hq").PreviewMove(n.Context(), &apiv1.PreviewMoveRequest{Path: berlinMeter, To: berlinMeter + "2", LeaveRights: true})
		n.must(err)
		report := reportText(preview.GetReferences())
		n.contains("the preview", report,
			"not-rewritten hq /fleet/base:file /devices/meter>/devices/meter2", "not-rewritten north /north/mounts/berlin:copy_where /devices/meter>/devices/meter2")
		n.omits("the preview", report, "/fleet/other", "/mounts/kiel")
		n.omits("the move of a whole site", n.move("north", "/sites/berlin", "/closed/berlin", false), "copy_where")
	})
}
