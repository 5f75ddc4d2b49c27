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
)

// handling describes what was done about each active alert below a path, after the time that raising takes.
func (n *alertNetwork) handling(path string) string {
	n.Helper()
	time.Sleep(3 * time.Minute)
	var all []string
	for _, a := range n.alerts("hq") {
		if a.GetActive() && strings.HasPrefix(a.GetPath(), path) {
			all = append(all, fmt.Sprintf("%s/%s/%v", a.GetAcknowledgedBy(), a.GetAssignedTo(), a.GetShelvedUntil() != ""))
		}
	}
	slices.Sort(all)
	return strings.Join(all, " ")
}

// handleAll acknowledges, assigns and shelves the active alerts below a path.
func (n *alertNetwork) handleAll(path string) {
	n.Helper()
	for _, a := range n.alerts("hq") {
		for _, q := range []*apiv1.ActOnAlertRequest{{Action: "acknowledge"}, {Action: "assign", Assignee: "alice"}, {Action: "shelve", Until: "24h"}} {
			if q.Id = a.GetId(); a.GetActive() && strings.HasPrefix(a.GetPath(), path) {
				_, err := n.act("hq", q)
				n.must(err)
			}
		}
	}
}

func TestHandlingOfAlertsReturnsOnlyWithItsOwnDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const hall, works = "/sites/berlin/devices/hall", "/sites/berlin/devices/works"
		const fresh, handled = "//false //false", "admin@hq/alice/true admin@hq/alice/true"
		remove := func(path string) (undo func()) {
			n.remove("hq", path)
			removal := n.lastChange("hq", path)
			n.same("after the removal", n.handling(path), "")
			return func() { n.contains("the undo", n.undo("hq", rest.Undo{ID: removal}), `"outcome":"undone"`) }
		}

		// The site has the alert of a check, and headquarters one of its own.
		n.create("hq", "/alerts/central", "alert", "watch=/sites/berlin/devices/*/lab/slots/a:heat", "when=value > 80")
		n.create("hq", hall+"/other", "rack", "enabled=false")
		n.create("hq", hall+"/lab", "rack", "address=lab")
		r.put("a", rackRow{"up", 90, 0})
		n.same("at first", n.handling(hall), fresh)
		n.handleAll(hall)
		remove(hall + "/lab")()
		n.same("after an undo", n.handling(hall), handled)

		undo := remove(hall + "/lab")
		n.create("hq", hall+"/lab", "rack", "address=lab")
		n.same("a new device at its path", n.handling(hall), fresh)
		remove(hall + "/lab")
		n.move("hq", hall, works, true)
		n.restart("berlin")
		n.restart("hq")
		time.Sleep(17 * time.Minute)
		undo()
		n.same("after restarts and an undo in a renamed folder", n.handling(works), handled)

		n.Cut("berlin", "hq") // so that headquarters learns of both changes at once
		n.remove("berlin", "/devices/works/lab")
		n.create("berlin", "/devices/works/lab", "rack", "address=lab")
		time.Sleep(time.Minute)
		n.Heal("berlin", "hq")
		n.same("a device that has replaced it", n.handling(works), fresh)

		n.handleAll(works)
		undo = remove(works + "/lab")
		r.put("a", rackRow{"up", 20, 0})
		undo()
		time.Sleep(17 * time.Minute)
		n.restart("hq")
		r.put("a", rackRow{"up", 90, 0})
		n.same("a later fault, which only the shelf covers", n.handling(works), "//true //true")
	})
}

func TestHigherTiersFollowAJoin(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		const device, moved = "/sites/berlin/devices/meter", "/sites/berlin/devices/moved"
		r.heat(0)
		n.create("hq", device+"2", "rack", "address=other", "poll_interval=2s")
		n.create("hq", device, "rack", "address=one", "poll_interval=2s")
		r.heat(1)
		n.emit("event", "/devices/meter", "test", "device")
		n.emit("event", "/devices/meter/slots/a", "test", "part")
		n.emit("event", "/devices/meter2", "test", "other")
		n.remove("hq", device)
		n.remove("hq", device+"2")
		n.create("hq", device, "rack", "address=two", "poll_interval=2s")
		r.heat(2)
		n.move("hq", device, moved, true)
		n.same("before the join", n.said("hq", moved), "")

		_, err := n.at("hq").Tree.Set(n.Context(), &apiv1.SetRequest{Address: moved + ":earlier_device"})
		n.must(err)
		check := func(when string) {
			time.Sleep(time.Minute)
			n.same("its events "+when, n.said("hq", moved), "device@"+moved+" part@"+moved+"/slots/a")
			n.same("those of another removed device "+when, n.said("hq", device+"2"), "other@"+device+"2!")
		}
		check("after the join")
		n.refusesSet("hq", "/sites/berlin/devices/r1:joined_devices", fmt.Sprint(n.get("hq", moved+":joined_devices")), "only the node sets it")
		n.restart("hq")
		check("after a restart")
		n.remove("hq", moved)
		n.contains("the undo", n.undo("hq", rest.Undo{ID: n.lastChange("hq", moved)}), `"outcome":"undone"`)
		check("after an undone removal")
	})
}
