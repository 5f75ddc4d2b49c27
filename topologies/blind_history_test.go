package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/types/known/structpb"
)

// importPast gives a variable at berlin ten days of samples. reading returns the quality of each.
func (n *alertNetwork) importPast(address string, every time.Duration, reading func(ago time.Duration) string) {
	n.Helper()
	q := &apiv1.ImportHistoryRequest{Address: address, Hold: (2 * every).String()}
	for ago := 10 * 24 * time.Hour; ago >= every; ago -= every {
		at := model.TimeOf(time.Now().Add(-ago)).String()
		q.Samples = append(q.Samples, &apiv1.HistorySample{Time: at, Value: structpb.NewNumberValue(-20 - float64(ago/every%3)), Quality: reading(ago)})
	}
	_, err := n.at("berlin").History.ImportHistory(n.Context(), q)
	n.must(err)
}

func TestRhythmIsLearnedFromHistory(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		const level = "/devices/tank/values:level"
		warned := func() bool {
			texts := map[string]string{"changes": fmt.Sprintf("builtin=\nwhen=\nwatch=%s\nwarning_at=0", level)}
			answer, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/alerts/checks", Function: "test", Texts: texts})
			n.must(err)
			return strings.Contains(answer.String(), "silence would go unnoticed")
		}
		n.create("berlin", "/devices/tank", "push", "offline_after=0s")
		n.push("/devices/tank", `{"level": -20}`)
		time.Sleep(15 * time.Second)
		before := warned()
		n.importPast(level, 2*time.Minute, func(time.Duration) string { return "" })
		n.same("the warnings of the form", fmt.Sprint(before, warned()), "true false")

		n.limit("low", level)
		n.expectHoles("berlin", "/devices/tank", "watched", "")
		n.expect(8*time.Minute, "berlin")
		n.restart("berlin")
		n.expect(6*time.Minute, "berlin", "tank: level has stopped reporting, so its limit cannot raise an alert")
		n.push("/devices/tank", `{"level": -20}`)
		n.expect(15*time.Second, "berlin")
	})
}

func TestNightlyPauseInHistoryIsNormal(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, room *coldRoom) {
		n.importPast(probeA, 10*time.Minute, func(ago time.Duration) string {
			if hour := int(ago.Hours()) % 24; hour >= 14 {
				return "bad"
			}
			return ""
		})
		n.importPast("/devices/room/probes/c:temperature", 10*time.Minute, func(time.Duration) string { return "" })
		n.limit("warm", everyProbe)
		room.read("a", noReading)
		n.expect(10*time.Minute, "berlin", "room: temperature of c has no reading, so its limit cannot raise an alert")
	})
}

func TestLaterImportIsLearned(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inColdRoom(t, func(n *alertNetwork, _ *coldRoom) {
		const level = "/devices/tank/values:level"
		n.create("berlin", "/devices/tank", "push", "offline_after=0s")
		n.push("/devices/tank", `{"level": -20}`)
		n.limit("low", level)
		n.importPast(level, 2*time.Minute, func(time.Duration) string { return "" })
		a := n.expect(15*time.Minute, "berlin", "tank: level has stopped reporting, so its limit cannot raise an alert")[0]

		n.do("berlin", "clear", a)
		time.Sleep(time.Minute)
		n.importPast(level, 3*time.Minute, func(time.Duration) string { return "" })
		n.expect(30*time.Minute, "berlin")
	})
}
