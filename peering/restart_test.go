package peering

import (
	"fmt"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/tree"
)

// rowKeeper collects what a mirror stores.
type rowKeeper struct {
	rows []Row
	at   Place
}

func (k *rowKeeper) Keep(_ []Gone, rows []Row, at Place) { k.rows, k.at = append(k.rows, rows...), at }

func (k *rowKeeper) Forget() { k.rows = nil }

// TestRestartedConsumerNeedsNoHeartbeat checks that a consumer that starts from its mirror is current
// while the clock stands still, although the bindings are more than the provider's window holds.
func TestRestartedConsumerNeedsNoHeartbeat(t *testing.T) {
	needs.Time(t)
	const contexts = 80_000
	hq, berlin := newNode("hq"), newNode("berlin")
	puts := make([]tree.Put, contexts)
	for i := range puts {
		puts[i] = tree.Put{
			ID:   model.ContextID{Node: berlin.hop.Node, Epoch: model.Epoch{Ordinal: 1}, Number: uint64(i + 1)},
			Path: model.MustPath(fmt.Sprintf("/d%d", i)), Schema: probeSchema, Version: model.Version{Epoch: berlin.epoch, Number: uint64(i + 1)},
		}
	}
	berlin.tree.Apply(puts, nil)
	var batch tree.Batch
	for i := range puts {
		batch.Add(puts[i].Slots.First, model.Sample{Value: model.Float64(float64(i)), Source: 1})
	}
	berlin.tree.Publish(&batch)

	kept := &rowKeeper{}
	cfg := MirrorConfig{Tree: hq.tree, Mount: model.MustPath("/b"), Self: hq.hop, Peer: berlin.hop, Keeper: kept}
	join(t, NewMirror(cfg, nil, Place{}), berlin, 100*second)

	w := join(t, NewMirror(cfg, kept.rows, kept.at), berlin, 200*second)
	want(t, hq, fmt.Sprintf("/b/d%d:load", contexts-1), fmt.Sprint(contexts-1, " good"))
	if len(w.definitions) > 0 {
		t.Errorf("%d definitions were sent again", len(w.definitions))
	}
}
