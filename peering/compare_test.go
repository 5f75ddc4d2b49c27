package peering

import (
	"fmt"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/tree"
)

// A consumer that missed more removals than a comparison buffers learns of all of them, keeps the
// remaining contexts, and continues.
func TestManyAreGone(t *testing.T) {
	needs.Time(t)
	const count = maxBufferedKnown + 5000
	hq, berlin := newNode("hq"), newNode("berlin")
	berlin.put("/stays")
	puts, removals := make([]tree.Put, count), make([]tree.Removal, count)
	for i := range puts {
		path, number := model.MustPath(fmt.Sprintf("/d%06d", i)), uint64(1000+i)
		puts[i] = tree.Put{
			ID: model.ContextID{Node: berlin.hop.Node, Epoch: model.Epoch{Ordinal: 1}, Number: number}, Path: path, Schema: probeSchema,
			Version: model.Version{Epoch: berlin.epoch, Number: number},
		}
		removals[i] = tree.Removal{Path: path}
	}
	berlin.tree.Apply(puts, nil)
	m := mirrorOf(hq, berlin, "/m")
	w := join(t, m, berlin, 100*second)
	if m.Count() != count+1 {
		t.Fatalf("%d contexts are mirrored", m.Count())
	}
	w.consumer.Cut()
	berlin.tree.Apply(nil, removals)
	berlin.tree.Bury(nil, berlin.tree.ChangeHead()) // discard the tombstones
	berlin.put("/comes")
	w = join(t, m, berlin, 200*second)
	if m.Count() != 2 || len(w.removals) != count {
		t.Errorf("%d contexts are mirrored, of 2; %d of %d are told as gone", m.Count(), len(w.removals), count)
	}
	if held := len(w.provider.known); held != 0 {
		t.Errorf("%d contexts are held after the comparison", held)
	}
	want(t, hq, "/m/stays:interval", "1s good")
	want(t, hq, "/m/comes:interval", "1s good")
	if len(m.place.Chain) == 0 {
		t.Error("the next session compares again")
	}
}
