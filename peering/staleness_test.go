package peering

import (
	"fmt"
	"runtime"
	"testing"

	"banyan/proto/linkv1"
)

// The maximum number of staleness markers must be looked up, not compared pairwise, because the
// heartbeats of all links wait meanwhile. Allocations measure the work, since they are the same on
// every machine.
func TestManyStalePathsAreQuick(t *testing.T) {
	_, c := victim(t)
	frame := func(before uint64) *linkv1.ProviderFrame {
		overlays := &linkv1.Overlays{Samples: 1 << 40} // the earlier markers stay in force
		for i := range maxStale {
			overlays.Stale = append(overlays.Stale, &linkv1.Stale{Path: fmt.Sprintf("/d%d", i), Before: before})
		}
		return &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Overlays{Overlays: overlays}}
	}
	allocated := func(before uint64) uint64 {
		var began, ended runtime.MemStats
		wire := frame(before)
		runtime.ReadMemStats(&began)
		tell(t, c, wire)
		runtime.ReadMemStats(&ended)
		return ended.TotalAlloc - began.TotalAlloc
	}
	first := allocated(7)
	if again := allocated(8); again > 2*first {
		t.Errorf("the first frame takes %d KiB, the next one %d KiB", first>>10, again>>10)
	}
}

// A staleness marker that has ended keeps that end when it is sent again, whatever was published
// since.
func TestStaleToldAgainEndsWhereItDid(t *testing.T) {
	hq, c := victim(t)
	tell(t, c, schemaFrame(probeSchema))
	tell(t, c, deltaIn(deltaOf("/a")))
	stale := &c.mirror.stale
	stale.applied(1000, 50)
	overlays := func(before uint64) *linkv1.ProviderFrame {
		return &linkv1.ProviderFrame{Body: &linkv1.ProviderFrame_Overlays{Overlays: &linkv1.Overlays{Stale: []*linkv1.Stale{{Path: "/a", Before: before}}}}}
	}
	tell(t, c, overlays(40))
	ends := hq.tree.Head()
	hq.publish("/m/a", 1, "one", 1)
	tell(t, c, overlays(40))
	if told := stale.reported; len(told) != 1 || !told[0].reached || told[0].overlay.Before != ends || hq.tree.Head() == ends {
		t.Errorf("it ends elsewhere: %+v, want %d", told, ends)
	}
	tell(t, c, overlays(45))
	if told := stale.reported; told[0].overlay.Before != hq.tree.Head() {
		t.Errorf("another one ends at %d", told[0].overlay.Before)
	}
}
