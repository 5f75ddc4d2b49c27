package topologies

import (
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

func TestAlertReportNamesLogsThatLackItsPeriod(t *testing.T) {
	needs.Time(t)
	inSiteNetwork(t, func(n *alertNetwork) {
		isComplete := func(settings string) {
			if report := n.report("hq", "type=alerts&"+settings); strings.Contains(report, "Incomplete") {
				t.Errorf("%s: %s", settings, report)
			}
		}
		n.create("berlin", "/alerts/high", "alert", "watch=/devices/meter:setpoint", "when=value > 50")
		n.meterReads("berlin", "/devices/meter", "100", "0")
		isComplete("period=24h")

		_, err := n.at("berlin").Tree.Call(n.Context(), &apiv1.CallRequest{Path: "/events", Function: "compact"}) // only full files are deleted
		n.must(err)
		n.set("berlin", "/events:keep_for", "1m")
		time.Sleep(16 * time.Minute)
		n.contains("the report", n.report("hq", "type=alerts&period=24h"), "# Incomplete: Alerts may be missing", "events of berlin before")
		isComplete("period=24h&paths=" + laboeMeter)
	})
}
