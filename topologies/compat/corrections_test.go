package compat

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// revisesHistory is false for the releases that know neither late readings nor deletions.
func (v version) revisesHistory(t *testing.T) bool {
	help, _ := v.run(t.TempDir(), "", "history", "--help")
	return strings.Contains(help, "delete")
}

func (n *node) importSample(address string, at time.Time, value float64, flags ...string) {
	rows := fmt.Sprintf("time,value\n%d,%v\n", at.Unix(), value)
	if err := os.WriteFile(n.file("past.csv"), []byte(rows), 0o600); err != nil {
		n.t.Fatal(err)
	}
	n.await("samples added", append([]string{"history", "import", address, n.file("past.csv")}, flags...)...)
}

var hourAgo = time.Now().Add(-time.Hour)

func TestCorrectionReachesAReleasedCopy(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		return
	}
	hq, site := newPair(t, release, current)
	site.importSample(pump+":setpoint", hourAgo, 4710)
	hq.cli("create", "/history/copy", "history-copy", "variables=setpoint", "every=100ms")
	hq.await(`^[1-9]`, "get", "/history/copy:samples")

	site.importSample(pump+":setpoint", hourAgo, 4711, "--replace")
	hq.await(`^[1-9]`, "get", "/history/copy:late")
	site.stop()
	past, _ := release.run(hq.home, "", "history", mountedPump+":setpoint", "--since", "2h") // it names the site as missing
	if !strings.Contains(past, " 4711 ") || strings.Contains(past, " 4710 ") {
		t.Errorf("the copy has:\n%s", past)
	}
}

func TestUpgradeJoinsThePastOfAChangedType(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.revisesHistory(t) {
		return
	}
	n := newNode(t, release, "site")
	profile := func(keys string) string { return "kind: push\npoints:\n  energy: {path: $.v, " + keys + "}\n" }
	n.cli("create", "/profiles/meter", "device-profile", "source="+profile("type: int64, unit: Wh"))
	n.cli("create", "/devices/m", "push", "profile=meter")
	n.importSample("/devices/m:energy", hourAgo, 1500)
	n.cli("set", "/profiles/meter:source", profile("type: float64, unit: kWh"))
	n.await("kWh", "table", "/devices/m:energy")
	n.importSample("/devices/m:energy", hourAgo.Add(30*time.Minute), 2.25)

	n.stop()
	n.start(current)
	n.await(`(?s) 1\.5 +good.* 2\.25 +good`, "history", "/devices/m:energy", "--since", "2h")
}

// TestUpgradeKeepsReadingsOfOneTime sends several weights for one second, each in its own message. Releases
// up to 0.3.0 stored them all, and their nodes go on doing so.
func TestUpgradeKeepsReadingsOfOneTime(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.revisesHistory(t) || !release.predates040(t) {
		return
	}
	n := newNode(t, release, "site")
	n.cli("create", "/profiles/scale", "device-profile", "source=kind: push\noptions: {time: $.ts}\npoints:\n  weight: {path: $.v, unit: kg}\n")
	n.cli("create", "/history/own", "history-policy", "paths=/devices/with-policy", "retention=30d")
	scales := []string{"/devices/plain", "/devices/with-policy"}
	for _, scale := range scales {
		n.cli("create", scale, "push", "profile=scale")
	}

	send := func(tens int, at time.Time) {
		t.Helper()
		for _, scale := range scales {
			for weight := 10*tens + 1; weight <= 10*tens+3; weight++ {
				n.await("", "call", scale+":push", fmt.Sprintf(`payload={"ts":%d,"v":%d}`, at.Unix(), weight))
			}
			n.await(fmt.Sprintf(`(?s) %[1]d1 +good.* %[1]d2 +good.* %[1]d3 +good`, tens), "history", scale+":weight", "--since", "3h")
		}
	}
	send(1, time.Now().Add(-time.Minute))

	n.stop()
	n.start(current)
	send(2, time.Now())
	send(3, hourAgo)

	n.stop()
	n.start(current) // the release's traces are gone by now
	send(4, hourAgo.Add(time.Minute))

	n.await(`^keep `, "get", "/history/own:same_time")
	n.await(`^keep `, "get", "/history/zz-same-time:same_time")

	n.importSample(scales[0]+":weight", hourAgo.Add(-time.Hour), 51)
	n.importSample(scales[0]+":weight", hourAgo.Add(-time.Hour), 52, "--replace")
	if past := n.cli("history", scales[0]+":weight", "--since", "3h"); !strings.Contains(past, " 52 ") || strings.Contains(past, " 51 ") {
		t.Errorf("after an import with --replace, history has:\n%s", past)
	}
}
