package server

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/auth"

	"google.golang.org/protobuf/types/known/structpb"
)

func TestHeavyDeadDeviceMarksTotalsAndBlindsNoAlert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	for _, path := range []string{"/devices/a", "/devices/b"} {
		createFromText(t, site.Node, path, "simulator", "poll_interval=100ms")
		waitForAnswer(t, site.Node, `count(setpoint{path="`+path+`"})`, time.Now, "1")
	}
	linkUp(site, hq, "site", "/site", "view")
	nodes := []*linkedNode{site, hq}
	for _, n := range nodes {
		createFromText(t, n.Node, "/models/m", "model", `formulas=devices = promql("count(last_over_time(setpoint[1h]))")`, "interval=100ms")
		createFromText(t, n.Node, "/alerts/high", "alert", "query=setpoint > 80", "every=1s")
		n.waits("/models/m:devices", is("2 good"))
	}

	site.set("/devices/b", "fail_ratio", model.Float64(1))
	for _, n := range nodes {
		waitForAnswer(t, n.Node, "count(setpoint)", time.Now, "1 bad")  // at the owner
		waitForAnswer(t, n.Node, "stddev(setpoint)", time.Now, "0 bad") // from samples
		waitForAnswer(t, n.Node, `count(setpoint{path=~".*/a"})`, time.Now, "1")
	}
	for _, value := range []float64{90, 10} {
		site.set("/devices/a", "setpoint", model.Float64(value))
		for _, n := range nodes {
			waittest.Until(t, fmt.Sprint("the alert follows ", value), func() bool { return n.alertsOf("high", "") == (value > 80) })
		}
	}

	// Every input is good again, but the range still lacks the outage.
	site.set("/devices/b", "fail_ratio", model.Float64(0))
	for _, n := range nodes {
		waitForAnswer(t, n.Node, "count(setpoint)", time.Now, "2")
		n.waits("/models/m:devices", is("2 uncertain"))
	}
}

func TestHeavySumWithoutBadSamplesIsIncomplete(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, site := makeNode(t, "hq"), makeNode(t, "site")
	start := time.Now().Add(-24 * time.Hour).Truncate(time.Hour)
	for path, qualities := range map[string][]string{
		"/devices/a": {"good", "good", "good", "good", "good"},
		"/devices/b": {"good", "bad", "good", "uncertain", "good"},
	} {
		createFromText(t, site.Node, path, "simulator", "poll_interval=1h")
		q := &apiv1.ImportHistoryRequest{Address: path + ":setpoint", Hold: "2h"}
		for i, quality := range qualities {
			at := model.TimeOf(start.Add(time.Duration(i) * time.Hour))
			q.Samples = append(q.Samples, &apiv1.HistorySample{Time: at.String(), Value: structpb.NewNumberValue(10), Quality: quality})
		}
		if _, err := site.history.ImportHistory(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), q); err != nil {
			t.Fatal(err)
		}
	}
	linkUp(site, hq, "site", "/site", "view")
	for _, n := range []*linkedNode{site, hq} {
		for hour, want := range []string{"20", "10 bad", "20", "10 bad", "20", "20", "no-data"} {
			waitForAnswer(t, n.Node, "sum(setpoint)", func() time.Time { return start.Add(time.Duration(hour) * time.Hour) }, want)
		}
		end := func() time.Time { return start.Add(4 * time.Hour) }
		waitForAnswer(t, n.Node, "sum(sum_over_time(setpoint[5h]))", end, "80 bad")
		waitForAnswer(t, n.Node, `sum(sum_over_time(setpoint{path=~".*/a"}[5h]))`, end, "50")
	}
}
