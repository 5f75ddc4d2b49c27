package topologies

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestLimitOnAModelIsAsBlindAsItsSources(t *testing.T) {
	needs.Time(t)
	for node, site := range map[string]string{"berlin": "", "hq": "/sites/berlin"} {
		t.Run(node, func(t *testing.T) {
			t.Parallel()
			told := newTold(t)
			inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
				n.create("berlin", "/models/kelvin", "model", `formulas=a = value("`+probeA+`") + 273`)
				n.create("berlin", "/models/cold", "model", `formulas=a = value("/models/kelvin:a")`+"\n"+`inverse = 1 / (a - 273)`)
				time.Sleep(10 * time.Second)
				n.create(node, "/alerts/warm", "alert", "watch="+site+"/models/cold:inverse", "critical_at=1000")
				n.create(node, "/channels/chat", "webhook", "url="+told.URL, "preset=slack")
				n.create(node, "/routes/models", "route", "channel=/channels/chat", "paths="+site+"/models/**", "gather=0s")
				time.Sleep(time.Minute)

				room.read("a", noReading)
				const blind = "cold: inverse has no reading, so its limit cannot raise an alert"
				n.expect(7*time.Minute, node, blind)
				n.same("the messages to the route of the model", fmt.Sprint(n.get(node, "/channels/chat:delivered")), "1")
				if node == "hq" {
					n.expect(0, "partial@hq", blind) // who may not see the probe
				}
				n.restart(node)
				n.expect(7*time.Minute, node, blind)

				room.read("a", degrees(0)) // the source is good, but the formula divides by zero
				n.expect(7*time.Minute, node, "cold: inverse is invalid or out of range, so its limit cannot raise an alert")
				room.read("a", degrees(-20))
				n.expect(time.Minute, node)

				room.change(func() { room.dead = true })
				n.expect(9*time.Minute, node, "cold: inverse is computed from a value whose device or site is down, so its limit cannot raise an alert [root-cause]", "room is down")
				n.same("the messages since the restart: the recovery, and the dead device", fmt.Sprint(n.get(node, "/channels/chat:delivered")), "2")
			})
		})
	}
}

func TestSourceThatAModelCanDoWithoutIsNotBlind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.create("berlin", "/models/mean", "model", `formulas=t = sum(good("`+everyProbe+`")) - 100`)
		time.Sleep(6 * time.Minute)
		n.limit("warm", "/models/mean:t")
		room.read("a", noReading)
		n.expect(7*time.Minute, "berlin")
		room.read("b", noReading)
		n.expect(7*time.Minute, "berlin", "mean: t is computed from values of which none is good, so its limit cannot raise an alert")
	})
}

func TestSilentSourceBlindsItsModel(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/tank", "push", "stale_after=3m", "offline_after=0s")
		n.push("/devices/tank", `{"level": -20}`)
		n.create("berlin", "/models/tank", "model", `formulas=litres = 10 * value("/devices/tank/values:level")`)
		n.limit("low", "/models/tank:litres")
		n.expect(5*time.Minute, "berlin")
		n.expect(9*time.Minute, "berlin", "tank: litres is computed from a value that has stopped reporting, so its limit cannot raise an alert")
		n.push("/devices/tank", `{"level": -20}`)
		n.expect(time.Minute, "berlin")
	})
}

func TestSilentInputOfAQueryBlindsAMountedModel(t *testing.T) {
	needs.Time(t)
	for name, selector := range map[string]string{"path": `level{path='/devices/tank/values'}`, "others": `level{path!='/devices/spare/values'}`} {
		t.Run(name, func(t *testing.T) {
			t.Parallel()
			inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
				for _, device := range []string{"/devices/tank", "/devices/spare"} {
					n.create("berlin", device, "push", "stale_after=3m", "offline_after=0s")
					n.push(device, `{"level": -20}`)
				}
				n.create("berlin", "/models/tank", "model", `formulas=litres = promql("sum(`+selector+`) or vector(0)")`)
				time.Sleep(10 * time.Second)
				n.create("hq", "/alerts/full", "alert", "watch=/sites/berlin/models/tank:litres", "critical_at=1000")
				for range 10 { // only the device that the query leaves out is silent
					n.push("/devices/tank", `{"level": -20}`)
					n.expect(2*time.Minute, "hq")
				}
				n.expect(14*time.Minute, "hq", "tank: litres is computed from a value that has stopped reporting, so its limit cannot raise an alert")
			})
		})
	}
}
