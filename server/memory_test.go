package server

import (
	"os"
	"path/filepath"
	"testing"

	"banyan/internal/doctor"
	"banyan/internal/sys/memlimit"
	"banyan/internal/testing/needs"
	"banyan/server/internal/core/auth"
)

func TestLackOfMemoryReachesTheTierAbove(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	atHQ := func(name, text string) {
		t.Helper()
		hq.until(name+" says "+text, func() bool { return hq.alertsOf(name, text) })
		if f := worst(t, berlin.system.Examine(t.Context(), auth.Principal(AdminName, "berlin")), "memory"); f.State != doctor.Failed || f.Remedy == "" {
			t.Errorf("with %s, doctor finds %+v", name, f)
		}
	}

	createFromText(t, berlin.Node, "/devices/sim", "simulator", "points=1")
	berlin.waits("/devices/sim:state", is("ok good"))
	berlin.memory.Observe(memlimit.Status{Source: memlimit.SourceCgroup, Limit: 256 << 20, Allowed: 256 << 20, Used: 240 << 20, Needed: 230 << 20})
	atHQ("node-memory-low", "berlin is short of memory: it needs 230 MiB of 256 MiB (cgroup); give the node more memory")

	// A kill would leave the marker, which a stop removes.
	marker := filepath.Join(berlin.dir, "node-memory-low")
	text, err := os.ReadFile(marker)
	if err != nil {
		t.Fatal(err)
	}
	berlin.stop()
	if _, err := os.Stat(marker); err == nil {
		t.Error("a stop leaves the marker")
	}
	if err := os.WriteFile(marker, text, 0o600); err != nil {
		t.Fatal(err)
	}
	berlin.start("berlin")
	atHQ("node-out-of-memory", "berlin was probably killed for lack of memory: it last needed 230 MiB of 256 MiB (cgroup), and devices start 30 s late")
	if f := worst(t, berlin.system.Examine(t.Context(), auth.Principal(AdminName, "berlin")), "devices"); f.Detail != "0 of 1 are ok" {
		t.Errorf("while devices wait, doctor finds %+v", f)
	}
	if !berlin.alertsOf("node-memory-low", "it needs 230 MiB") {
		t.Error("the kill has ended node-memory-low")
	}
}
