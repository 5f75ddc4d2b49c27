package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestCoverageShowsWhereABlindLimitWouldGoUnheard(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	pager := newTold(t)
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		expect := func(want string) {
			n.Helper()
			time.Sleep(time.Minute + 5*time.Second)
			n.expectHoles("hq", "/sites/berlin/devices/room", "watched", want)
		}
		n.limit("warm", probeA)
		expect("")
		room.read("a", noReading)
		expect("hole blind-limit 1")
		room.read("a", degrees(-20))
		expect("")

		n.create("hq", "/channels/pager", "webhook", "url="+pager.URL)
		n.create("hq", "/routes/night", "route", "channel=/channels/pager", "severity=critical")
		expect("hole blind-limit-unheard 1")
		n.set("hq", "/routes/night:severity", "error")
		expect("")
		n.set("hq", "/routes/night:severity", "critical")
		n.set("hq", "/channels/pager:preset", "slack")
		expect("")

		n.set("berlin", "/alerts/blind-limit:enabled", "false")
		expect("hole blind-limit-off 1")
		n.set("berlin", "/alerts/warm:report_blind", "false")
		expect("")
	})
}

func TestCoverageShowsTheSilenceOfAModelsSource(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		n.create("berlin", "/devices/tank", "push")
		n.push("/devices/tank", `{"level": -20}`)
		n.create("berlin", "/models/tank", "model", `formulas=litres = 10 * value("/devices/tank/values:level")`)
		n.limit("low", "/models/tank:litres")
		n.expectHoles("hq", "/sites/berlin/devices/tank", "watched", "hole silence-unnoticed 1")
	})
}
