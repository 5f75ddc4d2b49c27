package compat

import (
	"fmt"
	"os"
	"strings"
	"testing"
	"time"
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
	release, current := versions(t)
	if !release.revisesHistory(t) {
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
