package topologies

import (
	"math"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// TestValueThatNoLimitEverJudgedIsNotBlind has values of good quality, with history, that a limit cannot use.
func TestValueThatNoLimitEverJudgedIsNotBlind(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		room.read("d", degrees(math.NaN()))
		n.create("berlin", "/devices/tank", "push")
		n.push("/devices/tank", `{"level": -20, "mode": "eco"}`)
		time.Sleep(time.Minute)
		n.limit("all", everyProbe+",/devices/tank/values:*")
		n.push("/devices/tank", `{"level": -20, "mode": "off"}`)
		n.expect(7*time.Minute, "berlin")
	})
}

// TestValueThatWasNeverGoodHidesNoLoss has the probe c below the wildcard.
func TestValueThatWasNeverGoodHidesNoLoss(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.limit("all", everyProbe)
		room.change(func() { room.dead = true })
		n.expect(7*time.Minute, "berlin", "room: its device is down, so its limits cannot raise an alert [root-cause]", "room is down")
	})
}
