package server

import (
	"context"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
)

// tellingHub answers every search with the same events and a given progress position.
type tellingHub struct {
	search.SearchedHub
	events  []model.KeptEvent
	through model.EventPlace
}

func (h *tellingHub) AskSearch(context.Context, string, *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	return &linkv1.SearchResponse{Found: proto.FromFound(h.events), Through: proto.FromEventPlace(h.through)}, nil
}

// TestSearchedNodeTellsWhatItWasAsked checks that a response is rejected if its events lie outside
// the requested range or the progress that it reports, and that a repeated event is accepted once.
// Otherwise the searching node would accumulate them until the search ends.
func TestSearchedNodeTellsWhatItWasAsked(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	system, _ := hq.tree.Lookup(model.MustPath("/sites/berlin/system"))
	at := func(committed int64) model.KeptEvent {
		e := model.KeptEvent{Event: model.Event{Name: "drip", Severity: model.SeverityInfo, Context: system.ID}, Origin: berlin.ID(), Committed: model.Time(committed)}
		e.Position = model.Position{Epoch: model.Epoch{Ordinal: 1}, Number: uint64(committed)}
		return e
	}
	place := func(committed int64) model.EventPlace { e := at(committed); return e.Place() }
	for _, c := range []struct {
		what    string
		newest  bool
		events  []model.KeptEvent
		through model.EventPlace
		taken   int // -1 where the answer is refused
	}{
		{"all between", false, []model.KeptEvent{at(11), at(20)}, place(20), 2},
		{"the last ones", false, []model.KeptEvent{at(11), at(99)}, model.EventPlace{}, 2},
		{"one from before", false, []model.KeptEvent{at(9), at(11)}, place(20), -1},
		{"the one behind which was asked", false, []model.KeptEvent{at(10)}, place(20), -1},
		{"one from behind", false, []model.KeptEvent{at(11), at(21)}, place(20), -1},
		{"all between, backwards", true, []model.KeptEvent{at(9), at(5)}, place(5), 2},
		{"one from behind, backwards", true, []model.KeptEvent{at(9), at(4)}, place(5), -1},
	} {
		s, _, _, err := hq.api.NewSearch(auth.WithCaller(t.Context(), auth.Caller{Principal: administrator}), &apiv1.SearchRequest{Newest: c.newest})
		if err != nil {
			t.Fatal(err)
		}
		mounts := hq.peers.Search(s)
		if len(mounts) != 1 {
			t.Fatalf("%d nodes are asked", len(mounts))
		}
		mounts[0].Hub = &tellingHub{events: c.events, through: c.through}
		ctx, cancel := context.WithTimeout(t.Context(), time.Minute)
		answer, again := mounts[0].Ask(ctx, place(10), eventrecorder.MostRead), mounts[0].Ask(ctx, place(10), eventrecorder.MostRead)
		cancel()
		if refused := model.KindOf(answer.Err) == model.KindInvalid; refused != (c.taken < 0) || len(answer.Events) != max(c.taken, 0) {
			t.Errorf("%s: %d events are taken: %v", c.what, len(answer.Events), answer.Err)
		}
		if len(again.Events) > 0 {
			t.Errorf("%s: %d events are taken twice", c.what, len(again.Events))
		}
	}
}
