package server

import (
	"context"
	"strings"
	"sync/atomic"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/store"
)

// TestPageEndsWhenItIsFull: nobody is asked for more than one answer has room for.
func TestPageEndsWhenItIsFull(t *testing.T) {
	asked := 0
	big := func(_ context.Context, after model.EventPlace, _ int) (a branchAnswer) {
		asked++
		for range 20 {
			after.Number++
			after.Committed++
			e := model.KeptEvent{Event: model.Event{Message: strings.Repeat("x", 200_000)}, Committed: after.Committed}
			e.Position.Number = after.Number
			a.events = append(a.events, e)
		}
		a.through = after
		return a
	}
	s := &search{EventSearch: store.EventSearch{Limit: mostRead}}
	found, through := s.gather(t.Context(), []*branch{{ask: big}})
	if asked != 1 || len(found) != mostFetched/200_000 || through != found[len(found)-1].Place() {
		t.Errorf("after %d questions there are %d events, and more behind %v", asked, len(found), through)
	}
}

// TestPageEndsWhereSomebodyFallsSilent: a node behind another one answers when a page begins, and not when more is asked for. Who asks is not told that it is missing, so the page ends
// before what it may have.
func TestPageEndsWhereSomebodyFallsSilent(t *testing.T) {
	berlin, silent := model.NodeID{7}, false
	north := func(_ context.Context, after model.EventPlace, _ int) branchAnswer {
		e := model.KeptEvent{Committed: after.Committed + 1}
		e.Position.Number = 1
		a := branchAnswer{events: []model.KeptEvent{e}, through: e.Place(), nodes: map[model.NodeID]linkv1.SearchOutcome{berlin: searchAnswered}}
		if silent {
			a.through, a.nodes[berlin] = model.EventPlace{}, linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT
		}
		silent = true
		return a
	}
	s := &search{EventSearch: store.EventSearch{Limit: 10}}
	found, through := s.gather(t.Context(), []*branch{{ask: north}})
	if len(found) != 1 || through != found[0].Place() {
		t.Errorf("%d events are told, and more behind %v", len(found), through)
	}
}

// silentNodes are peers of whom each takes every question and answers none. They hang below /sites.
type silentNodes struct{}

func (p silentNodes) Search(s *search) []*searchedMount {
	at := mountPoint{path: model.MustPath("/sites"), link: "berlin"}
	return []*searchedMount{s.Over(p, at, &owners{tree: s.node.Tree, below: at.path, sets: new(atomic.Uint64)})}
}

func (silentNodes) AskSearch(ctx context.Context, _ string, _ *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

func (silentNodes) AskCount(ctx context.Context, _ string, _ *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	<-ctx.Done()
	return nil, ctx.Err()
}

// TestSearchAndCountEndExactly: a node that waits in vain for another one, and perhaps for its own log too, which others go through, answers in the part of the time that it has for
// that: what it has, and who is missing.
func TestSearchAndCountEndExactly(t *testing.T) {
	hq, berlin := makeNode(t, "hq"), makeNode(t, "berlin")
	linkUp(berlin, hq, "berlin", "/sites/berlin", "view")
	hq.waits("/sites/berlin/system:name", is("berlin good"))
	system, _ := hq.tree.Lookup(systemPath)
	if _, err := hq.logs.all[model.LogEvent].add(t.Context(), system.ID, []model.Event{{Name: "drip", Severity: model.SeverityInfo}}, nil); err != nil {
		t.Fatal(err)
	}
	hq.stop()
	n := hq.openedAt("hq", "127.0.0.1:0") // does not run: nothing in it waits for real time
	t.Cleanup(func() { _ = n.Close() })
	n.searcher.Connect(silentNodes{})
	const timeout = 10 * time.Second
	for _, test := range []struct {
		busy              bool
		searched, counted time.Duration
		missing           int
	}{{false, timeout * 9 / 10, timeout * 7 / 10, 1}, {true, timeout * 9 / 10, timeout * 9 / 10, 2}} {
		synctest.Test(t, func(t *testing.T) {
			s, _, _, err := n.api.search(withCaller(t.Context(), Caller{Principal: administrator}), &apiv1.SearchRequest{Filter: &apiv1.EventFilter{Name: "drip"}, Newest: true})
			if err != nil {
				t.Fatal(err)
			}
			found := 1
			if test.busy {
				s.reading, found = []chan struct{}{make(chan struct{})}, 0
			}
			began := time.Now()
			if a := s.run(t.Context(), timeout); time.Since(began) != test.searched || len(a.events) != found || len(a.missing) != test.missing {
				t.Errorf("busy %v: a search within %s ends after %s with %d events, and %v are missing", test.busy, timeout, time.Since(began), len(a.events), a.missing)
			}
			began = time.Now()
			if a := (&census{search: s}).run(t.Context(), timeout); time.Since(began) != test.counted || len(a.counts) != found || len(a.missing) != test.missing {
				t.Errorf("busy %v: a count within %s ends after %s with %v, and %v are missing", test.busy, timeout, time.Since(began), a.counts, a.missing)
			}
		})
	}
}

// TestSearchEndsExactly: where somebody says nothing, what others have is told when the time is over, and not a moment before or after.
func TestSearchEndsExactly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		within := 900 * time.Millisecond
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		silent := &branch{ask: func(ctx context.Context, _ model.EventPlace, _ int) branchAnswer {
			<-ctx.Done()
			return branchAnswer{err: ctx.Err()}
		}}
		quick := &branch{ask: func(context.Context, model.EventPlace, int) branchAnswer {
			return branchAnswer{events: []model.KeptEvent{{Committed: 1}}}
		}}
		s, began := &search{EventSearch: store.EventSearch{Limit: 10}}, time.Now()
		found, _ := s.gather(ctx, []*branch{silent, quick})
		if took := time.Since(began); took != within || len(found) != 1 || silent.outcome != linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT {
			t.Errorf("%d events after %s, and %s", len(found), took, silent.outcome)
		}
	})
}
