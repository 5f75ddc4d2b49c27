package search

import (
	"context"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/model"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
	"banyan/store/eventlog"
)

// TestPageEndsWhenItIsFull checks that no node is asked for more than fits in one response.
func TestPageEndsWhenItIsFull(t *testing.T) {
	asked := 0
	big := func(_ context.Context, after model.EventPlace, _ int) (a branchAnswer) {
		asked++
		for range 20 {
			after.Number++
			after.Committed++
			e := model.KeptEvent{Event: model.Event{Message: strings.Repeat("x", 200_000)}, Committed: after.Committed}
			e.Position.Number = after.Number
			a.Events = append(a.Events, e)
		}
		a.through = after
		return a
	}
	s := &Query{Search: eventlog.Search{Limit: eventrecorder.MostRead}}
	found, through := s.gather(t.Context(), []*branch{{ask: big}})
	if asked != 1 || len(found) != eventrecorder.MostFetched/200_000 || through != found[len(found)-1].Place() {
		t.Errorf("after %d questions there are %d events, and more behind %v", asked, len(found), through)
	}
}

// TestPageEndsWhereSomebodyFallsSilent has an indirect node answer at the start of a page but not
// when more is requested. It is not reported as missing, so the page must end before any events that
// it may have.
func TestPageEndsWhereSomebodyFallsSilent(t *testing.T) {
	berlin, silent := model.NodeID{7}, false
	north := func(_ context.Context, after model.EventPlace, _ int) branchAnswer {
		e := model.KeptEvent{Committed: after.Committed + 1}
		e.Position.Number = 1
		a := branchAnswer{Events: []model.KeptEvent{e}, through: e.Place(), nodes: map[model.NodeID]linkv1.SearchOutcome{berlin: SearchAnswered}}
		if silent {
			a.through, a.nodes[berlin] = model.EventPlace{}, linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT
		}
		silent = true
		return a
	}
	s := &Query{Search: eventlog.Search{Limit: 10}}
	found, through := s.gather(t.Context(), []*branch{{ask: north}})
	if len(found) != 1 || through != found[0].Place() {
		t.Errorf("%d events are told, and more behind %v", len(found), through)
	}
}

// TestSearchEndsExactly checks that with a silent node, the others' results are returned exactly at
// the deadline.
func TestSearchEndsExactly(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		within := 900 * time.Millisecond
		ctx, cancel := context.WithTimeout(t.Context(), within)
		defer cancel()
		silent := &branch{ask: func(ctx context.Context, _ model.EventPlace, _ int) branchAnswer {
			<-ctx.Done()
			return branchAnswer{Err: ctx.Err()}
		}}
		quick := &branch{ask: func(context.Context, model.EventPlace, int) branchAnswer {
			return branchAnswer{Events: []model.KeptEvent{{Committed: 1}}}
		}}
		s, began := &Query{Search: eventlog.Search{Limit: 10}}, time.Now()
		found, _ := s.gather(ctx, []*branch{silent, quick})
		if took := time.Since(began); took != within || len(found) != 1 || silent.outcome != linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT {
			t.Errorf("%d events after %s, and %s", len(found), took, silent.outcome)
		}
	})
}
