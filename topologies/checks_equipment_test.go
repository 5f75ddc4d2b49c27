package topologies

import (
	"testing"
	"time"

	"banyan/devices/profiles"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const berlinRack = "/sites/berlin/devices/r1"

// acceptAt accepts the present state of a path at a node's own checks.
func (n *alertNetwork) acceptAt(place, path string) {
	n.Helper()
	_, err := n.at(place).Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/checks", Function: "accept", Texts: map[string]string{"path": path}})
	n.must(err)
}

func TestHandoverKeepsWhatChecksHaveLearned(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.set("hq", "/alerts/checks:close_after", "0s")
		r.put("c", rackRow{"up", 20, 0})
		r.change(func() { r.speeds = map[string]float64{"p": 1000} })
		n.expect(10*time.Second, "hq")
		r.put("a", rackRow{"down", 20, 0})
		r.change(func() { delete(r.rows, "c") })
		n.expect(10*time.Second, "hq", "r1: a is down")

		const carried = "carried berlin " + berlinRack + ": parts in use: 2>"
		n.contains("the preview", n.handOver("hq", &apiv1.HandOverRequest{Path: berlinRack, To: "/devices/r1", DryRun: true}), carried)
		r.change(func() { r.dead = true }) // the new node gets the memos before it knows any check
		n.contains("the report", n.handOver("hq", &apiv1.HandOverRequest{Path: berlinRack, To: "/devices/r1"}), carried)
		n.restart("hq")
		r.change(func() { r.dead = false })

		// The slot b has never been up, and stays unused.
		n.expect(time.Minute, "hq", "r1: a is down")
		r.change(func() { r.speeds["p"] = 100 })
		n.expect(time.Minute, "hq", "r1: p runs at 100 instead of 1000", "r1: a is down")
		n.acceptAt("hq", "/devices/r1/ports")
		n.acceptAt("hq", "/devices/r1/slots/a")
		n.expect(15*time.Minute, "hq", lostPart("c", "(heat, link)"))
		n.acceptAt("hq", "/devices/r1")
		n.expect(20*time.Minute, "hq")
	})
}

func TestHandoverFromADeadProbeKeepsUsedParts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("c", rackRow{"up", 20, 0})
		n.expect(10*time.Second, "hq")
		r.put("a", rackRow{"down", 20, 0})
		n.expect(10*time.Second, "hq", "r1: a is down")
		n.must(n.Kill("berlin"))
		r.put("c", rackRow{"down", 20, 0})
		time.Sleep(2 * time.Minute)

		report := n.handOver("hq", &apiv1.HandOverRequest{Path: berlinRack, To: "/devices/r2"})
		n.contains("the report", report, "carried berlin "+berlinRack+": parts in use: 2>", "unknown berlin "+berlinRack)
		time.Sleep(time.Minute)
		var alerts string
		for _, a := range n.alerts("hq") {
			alerts += a.GetMessage() + "\n"
		}
		n.contains("the alerts", alerts, "r2: a is down", "r2: c is down")
		n.omits("the alerts", alerts, "b is down")
	})
}

func TestLearnedPartsNeedRightsOnThem(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.change(func() { delete(r.rows, "b") })
		time.Sleep(10 * time.Second)
		n.mustCallChecks("hq", "export_learned", "path=/devices/r1")
		if answer, err := n.callChecks("partial@hq", "export_learned", "path=/devices/r1"); err == nil {
			n.Errorf("a user reads a lost part that is hidden from them: %v", answer)
		}

		const slotB, slotD = "W3sicm93IjoiL3Nsb3RzL2IiLCJjaGVjayI6ImxpbmsgbGluayIsImluX3VzZSI6dHJ1ZX1d", "W3sicm93IjoiL3Nsb3RzL2QiLCJjaGVjayI6ImxpbmsgbGluayIsImluX3VzZSI6dHJ1ZX1d"
		n.mustCallChecks("partial@hq", "import_learned", "path=/devices/r1", "learned="+slotD)
		if _, err := n.callChecks("partial@hq", "import_learned", "path=/devices/r1", "learned="+slotB); err == nil {
			n.Error("a user marks a part as in use that is hidden from them")
		}
	})
}

func TestRenamedPartStaysInUse(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.change(func() {
			r.aliases = map[string]string{"old": "serial 7", "new": "serial 7"}
			r.rows["old"] = rackRow{"up", 20, 0}
		})
		n.expect(10*time.Second, "hq")
		r.change(func() {
			r.rows["new"] = rackRow{"down", 20, 0}
			delete(r.rows, "old")
		})
		n.expect(20*time.Minute, "hq", "r1: new is down")
	})
}

func TestNewHardwareReportsTheUsedPartsThatItLacks(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.set("berlin", "/alerts/checks:close_after", "0s")
		n.mustCallChecks("hq", "set", "check=part-lost", "delay=1m")
		r.change(func() {
			r.more = []profiles.DeviceCheck{{Name: "tunnel", Table: "slots", Variable: "heat", Learn: "value > 0", Warning: profiles.Level{When: "value == 0"}}}
		})
		n.expect(10*time.Second, "hq")

		// It has another address, other names for its parts, and a profile without one of the checks.
		r.change(func() { r.dead = true })
		n.set("berlin", "/devices/r1:address", "192.0.2.2")
		r.change(func() {
			r.rows = map[string]rackRow{"x": {"down", 20, 0}, "b": r.rows["b"]}
			r.more = nil
			r.dead = false
		})
		n.expect(3*time.Minute, "hq", lostPart("a", "(heat, link, tunnel)"))
		n.mustCallChecks("hq", "accept", "path=/devices/r1")
		n.expect(3*time.Minute, "hq")
	})
}
