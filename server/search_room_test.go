package server

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/store"
)

// tellsFrom answers with events that were committed at these instants.
func tellsFrom(times ...model.Time) askBranch {
	return func(_ context.Context, after model.EventPlace, limit int) (a branchAnswer) {
		for _, at := range times {
			e := model.KeptEvent{Committed: at, Origin: model.NodeID{byte(at % 251), byte(at / 251)}}
			if e.Place().Compare(after) <= 0 {
				continue
			}
			if len(a.events) == limit {
				a.through = a.events[limit-1].Place()
				break
			}
			a.events = append(a.events, e)
		}
		return a
	}
}

// TestManyAreAskedForLittle: of a thousand nodes each is asked for some events first, and only the one that has more of the page is asked again.
func TestManyAreAskedForLittle(t *testing.T) {
	const nodes, limit = 1000, 100
	var mu sync.Mutex
	asked, again := 0, 0
	branches := []*branch{{ask: tellsFrom()}}
	for i := range nodes {
		times := []model.Time{model.Time(10_000 + i)}
		if i == 7 {
			times = nil
			for at := range model.Time(2000) {
				times = append(times, at+1)
			}
		}
		tells := tellsFrom(times...)
		branches = append(branches, &branch{ask: func(ctx context.Context, after model.EventPlace, most int) branchAnswer {
			mu.Lock()
			defer mu.Unlock()
			if asked += most; !after.IsZero() {
				again++
			}
			return tells(ctx, after, most)
		}})
	}
	s := &search{EventSearch: store.EventSearch{Limit: limit}}
	found, through := s.gather(t.Context(), branches)
	if len(found) != limit || found[limit-1].Committed != limit || through != found[limit-1].Place() {
		t.Errorf("%d events are found, and more behind %v", len(found), through)
	}
	if asked > nodes*leastAsked+mostRead || again == 0 || again > 2 {
		t.Errorf("nodes are asked for %d events, and %d times again", asked, again)
	}
}

// TestSearchesShareTheirRoom: where searches hold as much as they may, a page is shorter, and the next one goes on behind it. Nothing is left out.
func TestSearchesShareTheirRoom(t *testing.T) {
	var held atomic.Int64
	held.Store(mostGathered)
	var all []model.Time
	s := &search{EventSearch: store.EventSearch{Limit: 100}}
	for pages := 0; pages == 0 || !s.After.IsZero(); pages++ {
		if pages > 10 {
			t.Fatal("pages do not end")
		}
		room := &searchRoom{all: &held}
		found, through := s.gather(t.Context(), []*branch{{ask: tellsFrom(1, 4, 6), room: room}, {ask: tellsFrom(2, 3, 5), room: room}})
		if room.leave(); len(found) > 2 || held.Load() != mostGathered {
			t.Errorf("a page has %d events, and %d bytes are held then", len(found), held.Load()-mostGathered)
		}
		for i := range found {
			all = append(all, found[i].Committed)
		}
		s.After = through
	}
	if !slices.Equal(all, []model.Time{1, 2, 3, 4, 5, 6}) {
		t.Errorf("found are %v", all)
	}
}

// TestSharesFitTheirRoom: a search for a consumer asks for no more than it may keep, or its pages would be cut to a few events each.
func TestSharesFitTheirRoom(t *testing.T) {
	for _, nodes := range []int{1, 8, 100} {
		room := &searchRoom{all: new(atomic.Int64), consumer: new(atomic.Int64)}
		if share := room.share(nodes); !room.add(int64(mostFetched + nodes*share)) {
			t.Errorf("%d nodes may answer with %d bytes each, for which there is no room", nodes, share)
		}
	}
}

// crowdedNodes are peers behind which more nodes are missing than are named.
type crowdedNodes struct{ silentNodes }

const unnamed = 7

func (p crowdedNodes) Search(s *search) []*searchedMount {
	mounts := p.silentNodes.Search(s)
	mounts[0].hub = p
	return mounts
}

func (crowdedNodes) AskSearch(context.Context, string, *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	return &linkv1.SearchResponse{MoreMissing: unnamed}, nil
}

func (crowdedNodes) AskCount(context.Context, string, *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	return &linkv1.CountResponse{MoreMissing: unnamed}, nil
}

// TestOthersAreCounted: of many missing nodes some are named, and of all others it is told how many there are, also of those that other nodes did not name.
func TestOthersAreCounted(t *testing.T) {
	n := makeNode(t, "hq").idle("hq").node
	n.searcher.Connect(crowdedNodes{})
	ask := withCaller(t.Context(), Caller{Principal: administrator})
	if found, err := n.api.Search(ask, &apiv1.SearchRequest{}); err != nil || found.GetMoreMissing() != unnamed {
		t.Errorf("a search tells of %d others: %v", found.GetMoreMissing(), err)
	}
	if counted, err := n.api.Count(ask, &apiv1.CountRequest{}); err != nil || counted.GetMoreMissing() != unnamed {
		t.Errorf("a count tells of %d others: %v", counted.GetMoreMissing(), err)
	}
	all := &missingNodes{named: map[model.NodeID]*missingNode{}, others: map[model.NodeID]bool{}}
	for range 2 {
		for i := range mostMissing + 5 {
			m := missingNode{}
			m.Node = model.NodeID{1, byte(i), byte(i >> 8)}
			all.add(m)
		}
	}
	if more := all.more([]*searchedMount{{more: 3}, {}}); len(all.named) != mostMissing || more != 8 {
		t.Errorf("%d are named, and %d others missing", len(all.named), more)
	}
}
