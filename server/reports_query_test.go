package server

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestHeavyAReportWeighsMeansAnywhereInItsQuery(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startNode(t)
	start := time.Date(2025, 11, 3, 0, 0, 0, 0, time.UTC)
	for _, name := range []string{"plug", "lamp", "later"} {
		n.must(parsedCreation("/devices/"+name, "simulator", "poll_interval=1h"))
	}
	importValues(t, n.history, "/devices/plug:setpoint", "72h", pastValue{start, 20}, pastValue{start.Add(12 * time.Hour), 2000},
		pastValue{start.Add(750 * time.Minute), 2000}, pastValue{start.Add(13 * time.Hour), 20})
	importValues(t, n.history, "/devices/lamp:setpoint", "24h", pastValue{start, 10})

	const plug = `setpoint{path="/devices/plug"}`
	for query, want := range map[string]string{
		"avg_over_time(" + plug + "[$__interval]) * 24 / 1000":                    "2.46",
		"sum(avg_over_time(setpoint[$__interval]))":                               "112.5",
		"sum(avg_over_time((setpoint[$__range]))) + sum(" + plug + ")":            "132.5",
		"avg_over_time(" + plug + "[2h] offset 690m)":                             "515",
		"1 * avg_over_time(" + plug + "[2h] @ 1762174800)":                        "1010",
		"max_over_time(avg_over_time(" + plug + "[2h] offset 10m)[20h:1h])":       "1010",
		"sum_over_time(sum(avg_over_time(" + plug + "[1h]))[$__interval:1h]) + 0": "2460",
	} {
		n.reportHas("2025-11-03,"+want+"\n$", "type=query", "query="+query, "period=2025-11-03")
	}

	// The lamp has no value on the second day.
	n.reportHas("missing from the value of 2025-11-04.", "type=query", "query=sum(avg_over_time(setpoint[$__interval]))", "period=2025-11-03..2025-11-04")
	n.reportHas("avg_over_time: /devices/lamp:setpoint.", "type=query", "query=avg_over_time(setpoint[$__interval])", "period=2025-11-04")

	createFromText(t, n.Node, "/history/off", "history-policy", "paths=/devices/off", "record=false")
	n.must(parsedCreation("/devices/off", "simulator", "poll_interval=1h"))
	n.reportHas("avg_over_time: /devices/off:setpoint.", "type=query", "query=sum(avg_over_time(setpoint[$__interval]))", "period=2025-11-03")
}
