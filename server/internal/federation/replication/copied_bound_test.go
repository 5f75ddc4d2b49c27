package replication

import (
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// TestOffersAreBounded checks that only the newest epochs are followed if a provider keeps reporting
// new ones for a node, and that a provider that keeps reporting new nodes is refused.
func TestOffersAreBounded(t *testing.T) {
	needs.Time(t)
	offers := map[model.EventSource][]model.CountedRange{}
	add := func(node, start int) model.EventSource {
		of := model.EventSource{Origin: model.NodeID{byte(node), byte(node >> 8)}, Epoch: model.Epoch{Ordinal: uint64(start), Random: 1}}
		offers[of] = make([]model.CountedRange, 2)
		return of
	}
	other := add(2, 1)
	var newest model.EventSource
	for start := range maxPerNode {
		newest = add(1, start)
	}
	if err := boundOffers(offers); err != nil || len(offers) != maxPerNode/2+1 || offers[other] == nil || offers[newest] == nil {
		t.Errorf("%d starts are left: %v", len(offers), err)
	}
	for node := range maxOffers/maxPerNode + 1 {
		for start := range maxPerNode / 2 {
			add(node, start)
		}
	}
	if err := boundOffers(offers); model.KindOf(err) != model.KindExhausted {
		t.Errorf("%d starts of many nodes: %v", len(offers), err)
	}
}

// TestManyPiecesAreFollowed checks that if one node's events are offered in very many pieces, the
// newest pieces are copied, along with all events of other nodes.
func TestManyPiecesAreFollowed(t *testing.T) {
	log := &CopiedLog{Copying: &Copying{}, Offers: map[model.EventSource][]model.CountedRange{}}
	offer, many := &linkv1.LogOffer{}, model.EventSource{Origin: model.NodeID{1}, Epoch: model.Epoch{Ordinal: 1, Random: 1}}
	other := model.EventSource{Origin: model.NodeID{2}, Epoch: many.Epoch}
	for i := range uint64(maxPieces + 10) {
		offer.Ranges = append(offer.Ranges, proto.FromEventRange(model.EventRange{EventSource: many, First: 2*i + 1, Last: 2*i + 1}))
	}
	offer.Ranges = append(offer.Ranges, proto.FromEventRange(model.EventRange{EventSource: other, First: 1, Last: 1}))
	if err := log.Hear(offer, true); err != nil {
		t.Fatal(err)
	}
	if told := log.Offers[many]; len(told) != maxPieces || told[0].First != 21 || len(log.Offers[other]) != 1 {
		t.Errorf("%d pieces are followed, from %d on, and %d of another node", len(told), told[0].First, len(log.Offers[other]))
	}
}
