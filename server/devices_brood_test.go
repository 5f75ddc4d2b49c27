package server

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/devices"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
)

// moody is a committer that either refuses a commit, or applies it and then reports a timeout.
type moody struct {
	controller.Committer
	refuses, dawdles atomic.Bool
	refusesJoint     atomic.Bool // only commits below several parents
}

func (m *moody) Submit(ctx context.Context, commit store.Commit) (store.Result, error) {
	if m.refuses.Load() || m.refusesJoint.Load() && len(commit.Conditions) > 1 {
		return store.Result{}, model.Errorf(model.KindExhausted, "the disk is full")
	}
	result, err := m.Committer.Submit(ctx, commit)
	if m.dawdles.Load() {
		return store.Result{}, model.Errorf(model.KindTimeout, "the disk is slow")
	}
	return result, err
}

// finder is a node whose commits can be made to fail, with a device that has discovered a folder.
func finder(t *testing.T) (*linkedNode, *moody, devices.Publisher) {
	t.Helper()
	n := &linkedNode{t: t, dir: t.TempDir(), drivers: []devices.Driver{newPLC()}}
	if _, err := Init(t.Context(), n.dir, "berlin", nil); err != nil {
		t.Fatal(err)
	}
	n.Node = n.openedAt("berlin", "127.0.0.1:0")
	disk := &moody{Committer: n.commits.To}
	n.commits.To = disk
	n.run("berlin")
	createPLC(n, "/devices/plc")
	n.waits("/devices/plc/relays/r1:on", is("false good"))
	return n, disk, n.devices.Sink(n.settled("/devices/plc", "a").ID)
}

func mustChild(t *testing.T, of devices.Publisher, segment, label string, schema *model.Schema) devices.Publisher {
	t.Helper()
	child, err := of.Child(segment, label, schema)
	if err != nil {
		t.Fatal(err)
	}
	return child
}

func switchOn(relay devices.Publisher) {
	relay.Publish([]devices.Update{{Variable: 0, Value: model.Bool(true), Source: model.TimeOf(time.Now())}})
}

// rested ends the backoff that follows a failed commit.
func rested(n *linkedNode, parent string) {
	c, _ := n.Tree().Lookup(model.MustPath(parent))
	n.devices.BroodOf(c.ID).EndRetryDelay()
}

// TestAnyLabelCanBeFound checks that a device may give its parts any label, and that one odd label
// hides no other part.
func TestAnyLabelCanBeFound(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, _, device := finder(t)
	odd := map[string]string{"tab": "a\tb\n", "long": strings.Repeat("x", 1023) + "ä", "bytes": "a\xffb", "plain": "Größe"}
	want := map[string]string{"tab": "a b ", "long": strings.Repeat("x", 1023), "bytes": "a\uFFFDb", "plain": "Größe"}
	for range 2 { // the second time they are there
		var found []devices.Publisher
		for segment, label := range odd {
			found = append(found, mustChild(t, device, segment, label, relaySchema))
		}
		for _, child := range found {
			switchOn(child)
		}
		for segment, label := range want {
			c, _ := n.Tree().Lookup(model.MustPath("/devices/plc/" + segment))
			if c.Label != label || n.read("/devices/plc/"+segment+":on") != "true good" {
				t.Errorf("%s is called %.40q and %s", segment, c.Label, n.read("/devices/plc/"+segment+":on"))
			}
		}
	}
}

// TestFoundWhileTheDiskIsFull checks that publishers that a device obtained while the disk was full
// work once there is space, and that errors name the cause until then.
func TestFoundWhileTheDiskIsFull(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, disk, device := finder(t)
	disk.refuses.Store(true)
	folder := mustChild(t, device, "later", "Later", devices.FolderSchema)
	for range 2 {
		if _, err := folder.Child("r1", "R 1", relaySchema); model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "the disk is full") {
			t.Errorf("below what could not be kept: %v", err)
		}
	}
	disk.refuses.Store(false)
	rested(n, "/devices/plc")
	one, two, gone := mustChild(t, folder, "r1", "R 1", relaySchema), mustChild(t, folder, "r2", "R 2", relaySchema), mustChild(t, folder, "r3", "", relaySchema)
	disk.refuses.Store(true)
	switchOn(one)
	if again := mustChild(t, folder, "r1", "Relay 1", relaySchema); again != one {
		t.Error("a child that waits has two places")
	}
	folder.Keep([]string{"r1", "r2"})
	disk.refuses.Store(false)
	rested(n, "/devices/plc/later")
	for _, relay := range []devices.Publisher{gone, one, two} {
		switchOn(relay)
	}
	for segment, want := range map[string]string{"r1": "true good", "r2": "true good", "r3": "absent"} {
		if got := n.read("/devices/plc/later/" + segment + ":on"); got != want {
			t.Errorf("%s is %s, expected %s", segment, got, want)
		}
	}
	if c, _ := n.Tree().Lookup(model.MustPath("/devices/plc/later/r1")); c.Label != "Relay 1" {
		t.Errorf("its label is %q", c.Label)
	}
}

// TestFoundWhileTheDiskIsSlow checks that a commit that succeeds after its caller timed out is not
// retried forever.
func TestFoundWhileTheDiskIsSlow(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n, disk, device := finder(t)
	relay, other := mustChild(t, device, "r1", "R 1", relaySchema), mustChild(t, device, "r2", "R 2", relaySchema)
	disk.dawdles.Store(true)
	switchOn(relay)
	disk.dawdles.Store(false)
	rested(n, "/devices/plc")
	switchOn(relay)
	switchOn(other)
	for _, segment := range []string{"r1", "r2"} {
		if got := n.read("/devices/plc/" + segment + ":on"); got != "true good" {
			t.Errorf("%s is %s", segment, got)
		}
	}
}
