package compat

import (
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// TestAlertsSeriesHasWhatTheReleaseLogged: an alert that ended before the upgrade is in the past of ALERTS.
func TestAlertsSeriesHasWhatTheReleaseLogged(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.has(t, "alerts") {
		t.Log("this release has no alerts")
		return
	}
	n := newNode(t, release, "site")
	n.cli("create", "/alerts/gone", "alert", "watch=/devices/dead:state", `when=value != ""`, "severity=critical")
	n.cli("create", "/devices/dead", "tcp", "address="+porttest.Reserve(t), "poll_interval=1s")
	n.await(`critical`, "alerts", "--path", "/alerts/gone")
	n.cli("set", "/alerts/gone:enabled", "false")
	n.await(`alert_withdrawn|alert_cleared`, "events", "search", "--json")
	n.stop()

	n.start(current)
	const query = `max_over_time(ALERTS{alertname="gone",severity="critical",node="site",path="/devices/dead"}[1h])`
	n.await(`"values":\s*\[\s*1\s*\]|"value":\s*1`, "query", query, "--json")
	if got := n.cli("query", `ALERTS{alertname="gone"}`, "--json"); strings.Contains(got, "firing") {
		t.Errorf("the alert is still active: %s", got)
	}
}
