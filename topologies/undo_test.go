package topologies

import (
	"encoding/hex"
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/batchid"
	"banyan/internal/rest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const kielRoot = "/north/sites/kiel"

func (n *alertNetwork) changeList(place, query string) (list rest.ChangeList) {
	n.Helper()
	status, text := restCall(n.T, n.at(place), "GET /changes?"+query, nil)
	if json.Unmarshal([]byte(text), &list) != nil || status != http.StatusOK {
		n.Fatalf("%s: %d %s", query, status, text)
	}
	return list
}

// changes returns a list as "OPERATION NAME OLD>NEW ...; ...", followed by its gaps.
func (n *alertNetwork) changes(place, query string) string {
	n.Helper()
	list := n.changeList(place, query)
	text := func(v *string) string {
		if v == nil {
			return ""
		}
		return *v
	}
	var all []string
	for _, c := range list.Changes {
		line := c.Operation + " " + c.Path[strings.LastIndex(c.Path, "/")+1:]
		for _, v := range c.Values {
			line += " " + v.Name + "=" + text(v.Old) + ">" + text(v.New)
		}
		all = append(all, line)
	}
	for _, g := range list.Gaps {
		all = append(all, g.Node+" "+g.Cause)
	}
	return strings.Join(all, "; ")
}

func (n *alertNetwork) lastChange(place, path string) string {
	n.Helper()
	return n.changeList(place, "limit=1&path="+path).Changes[0].ID
}

// undo returns the status and the text of the answer.
func (n *alertNetwork) undo(place string, q rest.Undo) string {
	n.Helper()
	status, text := restCall(n.T, n.at(place), "POST /undos", q)
	time.Sleep(time.Second)
	return fmt.Sprint(status, " ", text)
}

func TestHeavyRestoredDeviceIsAsItWas(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		n.create("hq", "/north/sites/berlin/devices/child", "simulator", "parent="+berlinMeter)
		n.meterReads("hq", berlinMeter, "10", "20")
		n.set("hq", berlinMeter+":points", "2")
		n.remove("hq", berlinMeter)
		time.Sleep(10 * time.Minute)
		n.same("what is removed", n.changes("hq", "removed=true"), "remove meter points=2> poll_interval=1m0s> customer=acme>")

		id := n.lastChange("hq", berlinMeter)
		n.contains("a dry run", n.undo("hq", rest.Undo{ID: id, DryRun: true}), `"outcome":"ready"`)
		n.same("it exists after a dry run", n.exists("hq", berlinMeter), false)
		n.contains("the undo", n.undo("hq", rest.Undo{ID: id}), `"outcome":"undone"`)
		n.contains("a repeat", n.undo("hq", rest.Undo{ID: id}), `"outcome":"unchanged"`)

		n.meterReads("hq", berlinMeter, "30")
		n.contains("the chart", n.chart("hq", berlinMeter), "10 20", "30")
		n.same("its child", n.get("hq", "/north/sites/berlin/devices/child:state"), "ok")
		n.same("what is removed", n.changes("hq", "removed=true"), "")
		n.contains("its changes", n.changes("hq", "path="+berlinMeter), "create meter", "remove meter", "set meter points=1>2")
	})
}

func TestHeavyRestoredDeviceKnowsItsPartsInUse(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const device = "/sites/berlin/devices/r1"
		time.Sleep(time.Minute)
		n.remove("hq", device)
		r.put("a", rackRow{"down", 20, 0})
		time.Sleep(65 * time.Minute) // the checks forget a removed device within an hour
		n.contains("the undo", n.undo("hq", rest.Undo{ID: n.lastChange("hq", device)}), `"outcome":"undone"`)
		time.Sleep(5 * time.Minute)
		n.contains("the alerts", fmt.Sprint(n.alerts("hq")), device+"/slots/a")
		n.omits("the alerts", fmt.Sprint(n.alerts("hq")), device+"/slots/b")
	})
}

func TestHeavyUndoRefusesAndSkips(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		undoLast := func(place, path string) string { return n.undo(place, rest.Undo{ID: n.lastChange("hq", path)}) }
		n.create("hq", kielMeter, "simulator", "points=1")
		created := n.lastChange("hq", kielMeter)
		n.set("hq", kielMeter+":points", "2")
		first := n.lastChange("hq", kielMeter)
		n.set("kiel", "/devices/meter:points", "3")
		second := n.lastChange("hq", kielMeter)
		n.contains("after a later change", n.undo("hq", rest.Undo{ID: first}), "409 ", "points has been changed since, by admin (change "+second)
		n.contains("its creation", n.undo("hq", rest.Undo{ID: created}), "409 ", "has been changed since")
		n.contains("for another site's user", n.undo("pier@hq", rest.Undo{ID: second}), "404 ")
		n.hideFrom("pier", "/devices")
		n.contains("for a viewer", n.undo("pier@hq", rest.Undo{ID: second}), "403 ")

		// A new context at an old path has its own changes, and is in the way.
		n.remove("hq", kielMeter)
		removal := n.lastChange("hq", kielMeter)
		n.contains("after a removal", n.undo("hq", rest.Undo{ID: second}), "409 ", "removed since")
		n.create("hq", kielMeter, "simulator")
		n.same("the new one's changes", n.changes("hq", "path="+kielMeter), "create meter")
		n.contains("with another at its path", n.undo("hq", rest.Undo{ID: removal}), "409 ", "another context has its path")

		n.move("hq", kielMeter, kielMeter+"2", false)
		n.contains("a move", undoLast("hq", kielMeter+"2"), `"skipped"`, "move it back")
		n.same("the changes that follow it", strings.Count(n.changes("hq", "path="+kielMeter+"2"), "meter2"), 3)
		n.handOver("hq", &apiv1.HandOverRequest{Path: laboeMeter, To: kielRoot + "/devices/handed"})
		n.contains("a handover", undoLast("hq", laboeMeter), `"skipped"`, "hand the device back")
		n.contains("a user", undoLast("hq", "/users/pier"), `"skipped"`)

		// What can command equipment comes back disabled, and with a new author.
		n.defineHot("kiel", "on_raise=set {path}:setpoint 0")
		n.remove("kiel", "/alerts/hot")
		n.contains("a definition", undoLast("kiel@hq", kielRoot+"/alerts/hot"), `"undone"`, "left disabled")
		n.same("it is enabled", n.get("kiel", "/alerts/hot:enabled"), false)
		n.same("its author", n.get("kiel", "/alerts/hot:author"), "kiel@hq, as told by north")

		n.create("hq", kielRoot+"/devices/web", "http", "url=https://127.0.0.1:1/", "insecure_skip_verify=true", "enabled=false")
		n.set("hq", kielRoot+"/devices/web:insecure_skip_verify", "false")
		n.contains("a protection", undoLast("hq", kielRoot+"/devices/web"), `"lifts":["insecure_skip_verify becomes true"]`)

		// What a restored device lacks is named.
		n.create("hq", "/devices/room", "folder")
		n.create("hq", "/devices/room/meter", "simulator")
		n.tag("hq", "/devices/room", "acme")
		restCall(n.T, n.at("hq"), "DELETE /contexts/devices/room?below=true", nil)
		n.contains("a part of a removal", undoLast("hq", "/devices/room/meter"), "the folder room is not restored")

		// A folder above older contexts only loses its tags.
		n.create("hq", "/devices/hall/a", "simulator")
		restCall(n.T, n.at("hq"), "POST /edits", map[string]any{"edits": []any{
			map[string]any{"path": "/devices/hall", "create": map[string]any{"kind": "folder", "tags": map[string]string{"floor": "1"}}},
		}})
		n.contains("a folder", undoLast("hq", "/devices/hall"), `"operation":"set"`, `"old":"1"`, "it stays")
	})
}

func TestHeavyUndoOfABatchAtSeveralSites(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		batch := batchid.New(batchid.Bulk)
		for _, meter := range []string{berlinMeter, laboeMeter} {
			id := batch.Next()
			change := &apiv1.Edit_Change{Change: &apiv1.ChangeEdit{Texts: map[string]string{"points": "5"}}}
			_, err := n.at("hq").Tree.Apply(n.Context(), &apiv1.ApplyRequest{Id: hex.EncodeToString(id[:]), Edits: []*apiv1.Edit{{Path: meter, Operation: change}}})
			n.must(err)
		}
		whole := rest.Undo{ID: n.changeList("hq", "path="+laboeMeter).Changes[0].Batch}
		points := func() string {
			return fmt.Sprint(n.get("berlin", "/devices/meter:points"), n.get("laboe", "/devices/meter:points"))
		}

		n.set("laboe", "/devices/meter:points", "6")
		n.contains("with one conflict", n.undo("hq", whole), "409 ", laboeMeter)
		n.same("the points", points(), "56")
		n.undo("hq", rest.Undo{ID: n.lastChange("hq", laboeMeter)})

		n.Cut("berlin", "north")
		time.Sleep(time.Minute)
		n.contains("the list", n.changes("hq", "path=/"), "berlin unreachable")
		n.omits("the list of another site's user", n.changes("pier@hq", "path=/"), "berlin", "north")
		n.contains("while a site is down", n.undo("hq", whole), `"undone"`, `"cause":"unreachable"`)
		n.same("the points", points(), "51")
		n.Heal("berlin", "north")
		time.Sleep(2 * time.Minute)
		n.contains("the repeat", n.undo("hq", whole), `"undone"`, `"unchanged"`)
		n.same("the points", points(), "11")
	})
}

func TestHeavyUndoLeavesWhatAnAssignmentEnforces(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		file := func(points int) string {
			return fmt.Sprintf("contexts: {/devices/meter: {kind: simulator, settings: {points: %d}}}", points)
		}
		n.set("kiel", "/system:accept_fleet", "true")
		n.create("hq", "/fleet/base", "fleet-assignment", "sites="+kielRoot, "enforce=true", "file="+file(1))
		time.Sleep(time.Minute)
		n.set("hq", "/fleet/base:file", file(2))
		time.Sleep(time.Minute)

		last := n.changeList("hq", "path="+kielMeter).Changes[0]
		n.same("what made it", last.By, "assignment")
		for _, place := range []string{"hq", "north", "kiel"} {
			n.contains("the undo at "+place, n.undo(place, rest.Undo{ID: last.ID}), "409 ", "of hq enforces it")
		}
		n.contains("the undo of the assignment", n.undo("hq", rest.Undo{ID: n.lastChange("hq", "/fleet/base")}), `"undone"`)
		time.Sleep(time.Minute)
		n.same("the points", n.get("kiel", "/devices/meter:points"), "1")

		n.set("hq", "/fleet/base:enforce", "false")
		n.contains("once it is not enforced", n.undo("hq", rest.Undo{ID: n.lastChange("hq", kielMeter)}), `"undone"`)
	})
}

func TestHeavyExportsShareOnlyWhatTheyCovered(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		seed := 0
		change := func() {
			time.Sleep(5 * time.Second)
			seed++
			n.set("kiel", "/devices/meter:seed", fmt.Sprint(seed))
			time.Sleep(5 * time.Second)
		}
		expect := func(want string) {
			n.Helper()
			time.Sleep(10 * time.Second)
			n.same("the changes at hq", n.changes("hq", "path="+kielMeter), want)
		}
		n.set("kiel", "/exports/north:paths", "/system")
		n.create("kiel", "/devices/meter", "simulator")
		n.create("kiel", "/devices/hidden", "simulator")
		change()
		expect("")

		n.set("kiel", "/exports/north:paths", "/system, /devices/meter/**")
		change()
		expect("set meter seed=1>2; kiel before-export")

		// The same holds at a relay, for single settings, and after a restart.
		n.set("north", "/exports/hq:hide", "simulator:seed")
		change()
		expect("kiel before-export")
		n.set("north", "/exports/hq:hide", "")
		change()
		n.restart("north")
		n.restart("kiel")
		time.Sleep(time.Minute)
		expect("set meter seed=3>4; set meter seed=1>2; kiel before-export; north before-export")

		n.set("kiel", "/devices/meter:parent", "/devices/hidden")
		n.set("kiel", "/devices/meter:parent", "/devices/other")
		n.omits("a hidden reference", n.changes("hq", "path=/"), "hidden")
		n.contains("its undo", n.undo("hq", rest.Undo{ID: n.lastChange("hq", kielMeter)}), "409 ", "may not see")

		n.set("north", "/exports/hq:allow_changes", "false")
		expect("north not-shared")
	})
}

const twoNodes = `
network: two
nodes: {hq: {}, kiel: {}}
links:
  - {provider: kiel, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /north/sites/kiel}
users: {hq: {pier: [{pattern: "/**", right: view}]}}
`

func TestHeavyWhatChangedBeforeAnAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, twoNodes, func(n *alertNetwork) {
		n.create("kiel", "/devices/router", "simulator", "poll_interval=1h")
		n.create("kiel", "/devices/meter", "simulator", "poll_interval=1h", "parent=/devices/router")
		n.create("kiel", "/devices/other", "simulator", "poll_interval=1h")
		n.defineHot("kiel")
		n.set("kiel", "/devices/meter:setpoint", "1")
		n.must(errors.Join(n.stop("kiel"), n.stop("hq")))
		time.Sleep(25 * time.Hour)
		n.restart("hq")
		n.restart("kiel")
		time.Sleep(time.Minute)

		for _, change := range [][2]string{
			{"/devices/router:seed", "7"}, {"/devices/other:seed", "8"}, {"/alerts/hot:when", "value > 76"}, {"/devices/other:setpoint", "2"}, {"/devices/meter:setpoint", "77"},
		} {
			n.set("kiel", change[0], change[1])
			time.Sleep(time.Second)
		}
		time.Sleep(time.Minute)
		n.set("kiel", "/devices/meter:seed", "9")

		const want = "command meter setpoint=>77; set hot when=value > 80>value > 76; set router seed=>7"
		alert := n.alerts("hq")[0].GetId()
		n.same("before the alert", n.changes("hq", "alert="+alert), want)
		incident := n.openIncident("hq", &apiv1.OpenIncidentRequest{Title: "Hot", Alerts: []string{alert}})
		n.contains("before the incident", n.changes("hq", "incident="+incident), want)
		n.hideFrom("pier", kielRoot+"/devices/router")
		n.same("without the parent", n.changes("pier@hq", "alert="+alert), strings.TrimSuffix(want, "; set router seed=>7"))
	})
}

func TestHeavyChangesStayWithinTheirLimits(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, "network: one\nnodes: {hq: {}}\n", func(n *alertNetwork) {
		n.create("hq", "/devices/a", "simulator", "poll_interval=1h")
		n.set("hq", "/system:changes_keep_bytes", "1048576")
		n.defineHot("hq")
		for i := range 400 {
			time.Sleep(time.Second)
			n.set("hq", "/alerts/hot:description", fmt.Sprint(i, strings.Repeat(".", 1900)))
		}
		time.Sleep(time.Second)
		count := 0
		page := rest.ChangeList{Next: "2100-01-01T00:00:00Z"}
		for ; page.Next != ""; count += len(page.Changes) {
			page = n.changeList("hq", "limit=70&until="+page.Next)
		}
		if count < 200 || count > 260 || len(page.Gaps) != 1 || page.Gaps[0].Cause != "trimmed" {
			n.Errorf("%d changes are left, and the gaps are %v", count, page.Gaps)
		}

		n.set("hq", "/devices/a:points", "4")
		restCall(n.T, n.at("hq"), "DELETE /changes?path=/alerts", nil)
		n.same("after an erasure", n.changes("hq", "path=/"), "set a points=>4; hq trimmed")
	})
}
