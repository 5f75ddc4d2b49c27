package peering

import (
	"fmt"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/tree"
	"banyan/tree/subscription"

	pb "google.golang.org/protobuf/proto"
)

// TestHiddenDoesNotCutListings checks that the framing of a long listing, and whether it uses the
// bulk connection, depend only on visible contexts. Hidden ones, existing or removed, make no
// difference wherever they lie.
func TestHiddenDoesNotCutListings(t *testing.T) {
	needs.Time(t)
	list := func(shown, hidden int) (frames []string) {
		north, berlin := newNode("north"), newNode("berlin")
		for _, n := range []*node{north, berlin} {
			n.now = func() time.Time { return time.Unix(100, 0) }
			n.start(nil, 1)
		}
		shownKind, other := kindWith(t, "plain", "canary"), kindWith(t, "canary-kind", "plain")
		berlin.view = subscription.NewView(berlin.tree, model.Root, withoutCanaries{})
		secretly := func(from int) {
			next := berlin.next
			berlin.next = 100_000 + uint64(from)
			for i := range hidden {
				path := fmt.Sprintf("/canary-%d", from+i)
				berlin.fill(path, "canary-label", "canary", other)
				if i%2 == 0 {
					berlin.tree.Apply(nil, []tree.Removal{{Path: model.MustPath(path)}})
				}
			}
			berlin.next = next
		}
		secretly(0)
		for i := range shown {
			berlin.fill(fmt.Sprintf("/shown-%d", i), "Shown", "plain", shownKind)
		}
		secretly(hidden)
		hear := func(frame pb.Message) { frames = append(frames, plain(frame)) }
		m := mirrorOf(north, berlin, "/b")
		w := joinHeard(t, m, berlin, 100*second, hear)
		secretly(2 * hidden) // and once while no consumer is connected
		w.provider.Close()
		joinHeard(t, m, berlin, 200*second, hear).provider.Close()
		return frames
	}
	// A node always has at least one context.
	for _, shown := range []int{1, chunkEntries - 1, chunkEntries, chunkEntries + 1, 2 * chunkEntries} {
		without := list(shown, 0)
		for _, hidden := range []int{1, chunkEntries, 3 * chunkEntries} {
			with := list(shown, hidden)
			for at := range max(len(without), len(with)) {
				if at >= len(without) || at >= len(with) || without[at] != with[at] {
					told := func(frames []string) string {
						return fmt.Sprintf("%.300s", frames[min(at, len(frames)):min(at+1, len(frames))])
					}
					t.Errorf("%d shown: frame %d of %d without and %d with %d hidden:\n%s\n%s", shown, at, len(without), len(with), hidden, told(without), told(with))
					break
				}
			}
		}
	}
}
