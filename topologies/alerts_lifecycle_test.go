package topologies

import (
	"testing"
	"time"

	"banyan/proto/apiv1"
)

func (n *alertNetwork) defineLevels() {
	n.Helper()
	n.create("berlin", "/alerts/hot", "alert", "watch="+setpoint, "warning_at=50", "critical_at=70", "message=at {value}")
}

// actOnOnly applies an action to the only alert of a place. Shelving lasts 8 hours.
func (n *alertNetwork) actOnOnly(place, action string) {
	n.Helper()
	open := n.alerts(place)
	if len(open) != 1 {
		n.Fatalf("%s has %v", place, open)
	}

	q := &apiv1.ActOnAlertRequest{Id: open[0].GetId(), Action: action}
	if action == "shelve" {
		q.Until = "8h"
	}
	_, err := n.act(place, q)
	n.must(err)
}

var promptHot = []string{"definitions=/**/hot", "group_interval=0s", "unknown_after=0s"}

func TestShelvedWarningDoesNotCoverALaterCritical(t *testing.T) {
	paging(t, "", promptHot, func(n *alertNetwork, r *toldReceiver) {
		n.defineLevels()
		n.set("berlin", setpoint, "55")
		r.expect(n, 10*time.Second, "raised at 55 55")
		n.actOnOnly("hq", "shelve")
		n.set("berlin", setpoint, "45")
		r.expect(n, 10*time.Second, "resolved at 55 45")

		n.set("berlin", setpoint, "99")
		r.expect(n, 10*time.Second, "raised at 99 99")
		n.set("berlin", setpoint, "45")
		r.expect(n, 10*time.Second, "resolved at 99 45")

		n.restart("berlin")
		time.Sleep(10 * time.Second)
		n.set("berlin", setpoint, "55")
		r.expect(n, time.Minute, "")
		n.expect(0, "hq", "at 55 [shelved]")
	})
}

func TestLateShelvingDoesNotCoverWorse(t *testing.T) {
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.set("north", "/alerts/link-down:enabled", "false")
		n.defineLevels()
		n.set("berlin", setpoint, "55")
		n.expect(5*time.Second, "hq", "at 55")
		n.Cut("berlin", "north")
		time.Sleep(10 * time.Second)
		n.actOnOnly("hq", "shelve")
		n.set("berlin", setpoint, "99")
		time.Sleep(5 * time.Second)
		n.Heal("berlin", "north")
		n.expect(2*time.Minute, "hq", "at 99")
	})
}

func TestValueAroundAThresholdPagesOnce(t *testing.T) {
	paging(t, "", promptHot, func(n *alertNetwork, r *toldReceiver) {
		n.defineLevels()
		n.set("berlin", setpoint, "71")
		r.expect(n, 10*time.Second, "raised at 71 71")
		n.actOnOnly("hq", "acknowledge")
		r.expect(n, 10*time.Second, "acknowledged at 71 71")

		for _, value := range []string{"69", "71", "69", "71", "69"} {
			n.set("berlin", setpoint, value)
			n.expect(time.Minute, "hq", "at "+value+" [admin@hq]")
		}
		r.expect(n, 30*time.Minute, "")

		n.set("berlin", setpoint, "72")
		r.expect(n, 10*time.Second, "raised at 72 72")
		n.expect(0, "hq", "at 72")
	})
}

func TestCheckAroundAThresholdStaysAcknowledged(t *testing.T) {
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("a", rackRow{"up", 81, 0})
		time.Sleep(time.Minute)
		n.actOnOnly("hq", "acknowledge")

		for _, heat := range []float64{70, 81, 70, 81} {
			r.put("a", rackRow{"up", heat, 0})
			time.Sleep(time.Minute)
		}
		if a := n.alerts("hq")[0]; a.GetSeverity() != "critical" || !a.GetAcknowledged() {
			n.Errorf("HQ has %v", a)
		}
	})
}
