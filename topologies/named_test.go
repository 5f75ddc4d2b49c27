package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

const hiddenSimulator = "      /devices/hidden: {kind: simulator, poll_interval: 2s}"

func TestHeavyIncidentIsHiddenWithItsDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.create("berlin", "/rules/each", "rule", `when=message == "worn"`, "by=path", "message={path} wears")
		n.create("berlin", "/rules/both", "rule", `when=message == "worn"`, "distinct=path", "count=2", "message={distinct} wear")
		n.create("berlin", "/rules/any", "rule", `when=message == "worn"`, "message=something wears")
		n.create("berlin", "/rules/page", "rule", `when=message == "worn"`, "by=path", "message={path} wears", "log=alert")
		time.Sleep(2 * time.Second)
		n.emit("event", "/devices/hidden", "", "worn")
		n.emit("event", "/devices/sim", "", "worn")
		time.Sleep(10 * time.Second)

		expect := func(place string, incidents, alerts int) {
			t.Helper()
			found, err := n.at(place).Events.Search(n.Context(), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Severity: "warning"}})
			n.must(err)
			counted, err := n.at(place).Events.Count(n.Context(), &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "incident"}, By: "source"})
			n.must(err)
			open := n.alerts(place)
			if strings.Count(found.String(), `"incident"`) != incidents || int(counted.GetTotal()) != incidents || len(open) != alerts {
				t.Errorf("%s has not %d incidents and %d alerts:\n%v\n%v\n%v", place, incidents, alerts, found, counted, open)
			}
			if all := fmt.Sprint(found, counted, open); strings.Contains(all, "hidden") != (incidents == 4) {
				t.Errorf("%s sees %s", place, all)
			}
		}
		expect("hq", 4, 2)
		expect("partial@hq", 2, 1)
		n.relate("north", "/exports/hq", "/sites/berlin/devices/sim/**,/sites/berlin/rules/**")
		expect("hq", 2, 1)
		n.relate("berlin", "/exports/north", "/devices/sim/**,/rules/**")
		expect("north", 2, 1)
		n.set("berlin", "/exports/north:kinds", "rule")
		n.relate("berlin", "/exports/north", "/**")
		expect("north", 4, 0)
	})
}

func TestHeavyProblemNamesNoDevice(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, hiddenSimulator, func(n *alertNetwork) {
		n.set("berlin", "/devices/hidden:setpoint", "2000")
		n.create("berlin", "/alerts/divides", "alert", "watch=/devices/*:setpoint", "when=value > 1000.0 && 1 / int(value - value) > 0")
		n.create("berlin", "/alerts/joins", "alert", "query=setpoint + on () setpoint", "when=value > 1")
		time.Sleep(4 * time.Minute)

		for place, sees := range map[string]bool{"hq": true, "partial@hq": false} {
			if at := fmt.Sprint(n.get(place, berlinAtHQ+"/alerts/divides:problem_at")); strings.Contains(at, berlinAtHQ+"/devices/hidden:setpoint") != sees {
				t.Errorf("for %s the problem is at %s", place, at)
			}
		}
		open := fmt.Sprint(n.alerts("partial@hq"))
		if !strings.Contains(open, "division by zero") || !strings.Contains(open, "duplicate series") || strings.Contains(open, "hidden") {
			t.Errorf("the alerts are %s", open)
		}
	})
}

func TestHeavyAuthorReadsOnlyExportedEvents(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", berlinAtHQ+"/alerts/echo", "alert", "log=event", `when=source == "pump"`, "by=message", "message={message}")
		time.Sleep(5 * time.Second)
		n.emit("event", "/devices/sim", "pump", "exported")
		n.expect(5*time.Second, "berlin", "exported")

		n.set("north", "/exports/hq:events", "critical")
		time.Sleep(time.Minute)
		n.emit("event", "/devices/sim", "pump", "minor")
		n.expect(5*time.Second, "berlin", "exported")
	})
}
