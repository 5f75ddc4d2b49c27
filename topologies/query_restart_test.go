package topologies

import (
	"context"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// defineQueries creates definitions at hq whose messages are their names.
func (n *alertNetwork) defineQueries(every string, queries map[string]string) {
	n.Helper()
	for name, query := range queries {
		n.create("hq", "/alerts/q-"+name, "alert", "query="+query, "every="+every, "message="+name)
	}
}

// expectQueryAlerts lets time pass, and compares all that the definitions of defineQueries have done.
func (n *alertNetwork) expectQueryAlerts(after time.Duration, want ...string) {
	n.Helper()
	time.Sleep(after)
	q := &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Where: `name in ["alert_raised", "alert_cleared"]`}, Limit: 1000}
	page, err := n.at("hq").Events.Read(context.Background(), q)
	n.must(err)

	var got []string
	names := map[string]string{} // by the alert's ID: only a raise names its definition
	for _, e := range page.GetEvents() {
		for _, f := range e.GetFields() {
			if name, is := strings.CutPrefix(f.GetValue().GetStringValue(), "/alerts/q-"); is && f.GetName() == "definition" {
				names[e.GetSource()] = name
			}
		}
		if name := names[e.GetSource()]; name != "" {
			got = append(got, name+" "+strings.TrimPrefix(e.GetName(), "alert_"))
		}
	}
	slices.Sort(got)
	if !slices.Equal(got, want) {
		n.Fatalf("got %q, want %q", got, want)
	}
}

func TestRestartNeitherRaisesNorClearsQueryAlerts(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/devices/own", "simulator", "poll_interval=20s")
		time.Sleep(time.Minute)
		n.defineQueries("5s", map[string]string{
			"absent":  `absent(setpoint{node="berlin"})`,
			"range":   `absent_over_time(updates{node="berlin"}[1m])`,
			"count":   `count(setpoint) < 2`,
			"unless":  `setpoint{node="hq"} unless on (kind) setpoint{node="berlin"}`,
			"joined":  `setpoint{node="hq"} and on () absent(setpoint{node="berlin"})`,
			"own":     `absent(setpoint{node="hq"})`,
			"nothing": `absent(no_such_series)`,
			"present": `setpoint{node="berlin"} > -1`,
		})
		n.expectQueryAlerts(time.Minute, "nothing raised", "present raised")

		n.Cut("north", "hq")
		n.restart("hq")
		time.Sleep(20 * time.Second)
		n.Heal("north", "hq")
		n.expectQueryAlerts(3*time.Minute, "nothing raised", "present raised")
	})
}

// TestSiteThatStaysDownAfterARestartIsAbsent, however rarely the query runs. A series of the node
// itself does not wait for it.
func TestSiteThatStaysDownAfterARestartIsAbsent(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/devices/own", "simulator", "poll_interval=2s")
		time.Sleep(time.Minute)
		n.defineQueries("1h", map[string]string{"absent": `absent(setpoint{node="berlin"})`, "hot": `setpoint > 80`})
		n.expectQueryAlerts(time.Minute)

		n.must(n.Kill("berlin"))
		n.restart("hq")
		n.set("hq", "/devices/own:setpoint", "90")
		n.expectQueryAlerts(20*time.Second, "hot raised")
		n.expectQueryAlerts(2*time.Minute, "absent raised", "hot raised")

		n.restart("hq")
		n.expectQueryAlerts(time.Minute, "absent raised", "hot cleared", "hot raised") // the simulator forgets its setpoint
	})
}
