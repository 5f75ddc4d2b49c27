package search

import (
	"context"
	"slices"
	"sync"
	"sync/atomic"
	"testing"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// tellsFrom answers with events that were committed at these instants.
func tellsFrom(times ...model.Time) askBranch {
	return func(_ context.Context, after model.EventPlace, limit int) (a branchAnswer) {
		for _, at := range times {
			e := model.KeptEvent{Committed: at, Origin: model.NodeID{byte(at % 251), byte(at / 251)}}
			if e.Place().Compare(after) <= 0 {
				continue
			}
			if len(a.Events) == limit {
				a.through = a.Events[limit-1].Place()
				break
			}
			a.Events = append(a.Events, e)
		}
		return a
	}
}

// TestManyAreAskedForLittle checks that each of a thousand nodes is first asked for a few events, and
// that only the one with more for the page is asked again.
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
	s := &Query{Search: eventlog.Search{Limit: limit}}
	found, through := s.gather(t.Context(), branches)
	if len(found) != limit || found[limit-1].Committed != limit || through != found[limit-1].Place() {
		t.Errorf("%d events are found, and more behind %v", len(found), through)
	}
	if asked > nodes*minAsked+eventrecorder.MostRead || again == 0 || again > 2 {
		t.Errorf("nodes are asked for %d events, and %d times again", asked, again)
	}
}

// TestSearchesShareTheirRoom checks that a page is shortened when searches reach their shared memory
// limit, and that the next page continues without a gap.
func TestSearchesShareTheirRoom(t *testing.T) {
	var held atomic.Int64
	held.Store(maxGathered)
	var all []model.Time
	s := &Query{Search: eventlog.Search{Limit: 100}}
	for pages := 0; pages == 0 || !s.After.IsZero(); pages++ {
		if pages > 10 {
			t.Fatal("pages do not end")
		}
		room := &memoryBudget{all: &held}
		found, through := s.gather(t.Context(), []*branch{{ask: tellsFrom(1, 4, 6), budget: room}, {ask: tellsFrom(2, 3, 5), budget: room}})
		room.release()
		if len(found) > 2 || held.Load() != maxGathered {
			t.Errorf("a page has %d events, and %d bytes are held then", len(found), held.Load()-maxGathered)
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

// TestSharesFitTheirRoom checks that a consumer's search requests no more than it may buffer.
// Otherwise its pages would be cut to a few events each.
func TestSharesFitTheirRoom(t *testing.T) {
	for _, nodes := range []int{1, 8, 100} {
		room := &memoryBudget{all: new(atomic.Int64), consumer: new(atomic.Int64)}
		if share := room.share(nodes); !room.add(int64(eventrecorder.MostFetched + nodes*share)) {
			t.Errorf("%d nodes may answer with %d bytes each, for which there is no room", nodes, share)
		}
	}
}
