package replication

import (
	"context"
	"fmt"
	"strings"
	"testing"

	"banyan/model"
	"banyan/server/internal/events/search"
)

// searchLoad is searches that were admitted and have not ended.
type searchLoad struct {
	limits search.PeerLimits
	turns  []search.Turns
	leaves []func()
}

// start admits searches of a link, each in an export of its own, until one is refused.
func (l *searchLoad) start(ctx context.Context, link string, count int) error {
	for range count {
		export := &EventExport{searches: map[string]*consumerSearches{}}
		turns, leave, err := export.enterSearch(ctx, &l.limits, link)
		if err != nil {
			return err
		}
		l.turns, l.leaves = append(l.turns, turns), append(l.leaves, leave)
	}
	return nil
}

// read lets all searches read that need not wait, and returns how many those are.
func (l *searchLoad) read(ctx context.Context, t *testing.T) (reading int) {
	t.Helper()
	for _, turns := range l.turns {
		free := true
		for _, turn := range turns {
			free = free && len(turn) < cap(turn)
		}
		if !free {
			continue
		}
		if err := turns.Enter(ctx); err != nil {
			t.Fatal(err)
		}
		reading++
	}
	return reading
}

func TestSearchesAreBoundedPerNode(t *testing.T) {
	var load searchLoad
	for i := range search.MaxPeerSearches {
		if err := load.start(t.Context(), fmt.Sprint("site", i), 1); err != nil {
			t.Fatal(err)
		}
	}
	err := load.start(t.Context(), "late", 1)
	if model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "1024 searches of other nodes") {
		t.Errorf("one search too many: %v", err)
	}
	if reading := load.read(t.Context(), t); reading != search.MaxPeerReads {
		t.Errorf("%d searches read at once, want %d", reading, search.MaxPeerReads)
	}
	load.leaves[len(load.leaves)-1]()
	if err := load.start(t.Context(), "late", 1); err != nil {
		t.Errorf("after another search has ended: %v", err)
	}
}

func TestOneLinkLeavesRoomForSearchesOfOthers(t *testing.T) {
	var load searchLoad
	err := load.start(t.Context(), "greedy", search.MaxPeerSearches)
	if model.KindOf(err) != model.KindExhausted || !strings.Contains(err.Error(), "256 searches of this link") {
		t.Errorf("a link with many exports: %v", err)
	}
	if err := load.start(t.Context(), "modest", 1); err != nil {
		t.Fatal(err)
	}
	if reading := load.read(t.Context(), t); reading != 10+1 {
		t.Errorf("%d searches read at once, want 10 of one link and that of the other", reading)
	}
}
