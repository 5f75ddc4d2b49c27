package search

import (
	"context"
	"fmt"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/store/eventlog"

	"google.golang.org/grpc/codes"
	"google.golang.org/grpc/status"
)

// TestWhySomebodyIsMissing checks that errors of a queried node, and of the route to it, map to a few
// reasons.
func TestWhySomebodyIsMissing(t *testing.T) {
	for want, err := range map[linkv1.SearchOutcome]error{
		linkv1.SearchOutcome_SEARCH_OUTCOME_VERSION: proto.FromStatus(status.Error(codes.Unimplemented, "unknown method Search")),
		linkv1.SearchOutcome_SEARCH_OUTCOME_TIMEOUT: proto.FromStatus(status.Error(codes.DeadlineExceeded, "")),
		linkv1.SearchOutcome_SEARCH_OUTCOME_DOWN:    model.Errorf(model.KindUnavailable, "the link is down"),
		linkv1.SearchOutcome_SEARCH_OUTCOME_REFUSED: model.Errorf(model.KindDenied, "nothing is provided over this link"),
	} {
		if got := outcomeOfSearch(err); got != want {
			t.Errorf("%v is told as %s", err, got)
		}
	}
}

// TestPageTellsOfNothingHidden checks that a page that ends on a hidden event has a cursor with only
// an approximate time, which skips nothing and does not reveal the event's position.
func TestPageTellsOfNothingHidden(t *testing.T) {
	hidden := model.EventPlace{Committed: 1_760_000_000_123_456_000, EventSource: model.EventSource{Origin: model.NodeID{7}}, Number: 9}
	for _, newest := range []bool{false, true} {
		s := &Query{Search: eventlog.Search{Newest: newest}}
		next := s.cursor(nil, hidden)
		if !next.Origin.IsZero() || next.Number != 0 || !s.Before(next, hidden) || max(next.Committed-hidden.Committed, hidden.Committed-next.Committed) > model.Time(time.Millisecond) {
			t.Errorf("newest first %v: %v", newest, next)
		}
		told := model.KeptEvent{Committed: hidden.Committed}
		if next := s.cursor([]model.KeptEvent{told}, hidden); next != told.Place() {
			t.Errorf("behind an event that is told: %v", next)
		}
		s.After = hidden // a returned event, directly followed by the hidden one
		s.After.Number--
		if newest {
			s.After.Number += 2
		}
		if next := s.cursor(nil, hidden); next != s.After {
			t.Errorf("newest first %v: the next page would repeat events behind %v, since it begins at %v", newest, s.After, next)
		}
	}
}

// TestNeighboursLeaveRoom checks that searches over a link share that link's concurrency limit,
// whatever their user names, and use none of the local users' slots.
func TestNeighboursLeaveRoom(t *testing.T) {
	a := &Searcher{Searching: make(chan struct{}, MostSearches)}
	of := func(i int) Turns {
		who := auth.Principal(fmt.Sprint("stranger", i), "berlin")
		who.Link = "berlin"
		return a.TurnsOf(who)
	}
	for i := range MostOfPerson {
		if err := of(i).Enter(t.Context()); err != nil {
			t.Fatal(err)
		}
	}
	over, cancel := context.WithCancel(t.Context())
	cancel()
	if err := of(MostOfPerson).Enter(over); err == nil {
		t.Error("one link searches without end")
	}
	known := 0
	a.searchers.Range(func(any, any) bool { known++; return true })
	if known != 1 || len(a.Searching) > 0 {
		t.Errorf("%d searchers are known, and %d turns of people taken", known, len(a.Searching))
	}
}
