package server

import (
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/federation/links"
)

// Without its mirrors, hq is like the member of a cluster that has just taken over.
func TestKnownCloneStaysRefusedUntilChosen(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	useShortBeat(t)
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	linked := func(n *linkedNode) {
		t.Helper()
		hq.waits("/sites/berlin/system:epoch", is(n.store.Epoch().String()+" good"))
	}
	alerted := func() bool { return hq.alertsOf("node-cloned", "machine 2 (127.0.0.1) is refused") }
	choose := func(machine int64) {
		hq.call("/links/berlin", links.FunctionChoose, model.Argument{Name: links.ParameterMachine, Value: model.Int64(machine)})
	}
	linked(berlin)

	clone, _ := startCounted(t, "berlin", copyOf(t, berlin.dir), 0) // of the running node
	hq.until("the alert is raised", alerted)
	linked(berlin)

	address := hq.LinksAddress()
	berlin.stop()
	clone.stop()
	hq.stop()
	if err := os.RemoveAll(filepath.Join(hq.dir, "mirrors")); err != nil {
		t.Fatal(err)
	}
	hq.startAt("hq", address)
	clone.start("berlin")
	clone.waits("/links/hq:last_problem", func(v string) bool { return strings.Contains(v, "was seen beside it") })
	berlin.start("berlin")
	linked(berlin)

	choose(2)
	linked(clone)
	hq.until("the alert clears", func() bool { return !alerted() })
	choose(1)
	linked(berlin)
}

func TestSetAsideMakesRoomForANewNode(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "berlin")
	if _, err := SetAside(n.dir); model.KindOf(err) != model.KindConflict {
		t.Fatalf("a running node: %v", err)
	}
	if _, err := SetAside(t.TempDir()); model.KindOf(err) != model.KindNotFound {
		t.Fatalf("no node: %v", err)
	}

	id := n.ID()
	n.stop()
	aside, err := SetAside(n.dir)
	if err != nil {
		t.Fatal(err)
	}
	if made, err := Init(t.Context(), n.dir, "bremen", nil); err != nil || made.NodeID == id {
		t.Fatalf("the new node is %s: %v", made.NodeID, err)
	}
	if old, _ := startCounted(t, "berlin", aside, 0); old.ID() != id {
		t.Error("what was set aside is not the old node")
	}
}
