package store

import (
	"cmp"
	"context"
	"math"
	"slices"

	"banyan/model"
)

// mostNewest is how many runs of a node are looked at for its newest event: of those before them others may be wanted, and nobody waits for that.
const mostNewest = 8

// Newest is when the newest wanted event was committed that is here of some nodes. Of whom nothing is known there is nothing.
func (l *EventLog) Newest(ctx context.Context, of map[model.NodeID]bool, wanted func(*model.KeptEvent) bool) map[model.NodeID]model.Time {
	runs, newest := l.runsOf(of), map[model.NodeID]model.Time{}
	for origin, list := range runs {
		for _, s := range list {
			page := &EventPage{}
			q := EventQuery{After: s.from - 1, Before: s.to + 1, Newest: true, Limit: 1, Wanted: wanted}
			if err := s.chunk(ctx, &q, page); err != nil {
				break
			}
			if len(page.Events) > 0 {
				newest[origin] = page.Events[0].Committed
				break
			}
		}
	}
	return newest
}

// runsOf returns the mostNewest newest runs of each of some nodes, the newest first.
func (l *EventLog) runsOf(of map[model.NodeID]bool) map[model.NodeID][]stretch {
	found := map[model.NodeID][]stretch{}
	l.eachRunWithin(func(source model.EventSource) (meant span) {
		if of[source.Origin] {
			meant = span{1, math.MaxUint64}
		}
		return meant
	}, func(s stretch) {
		list := found[s.origin]
		at, _ := slices.BinarySearchFunc(list, s, func(a, b stretch) int {
			return cmp.Or(cmp.Compare(b.epoch.Ordinal, a.epoch.Ordinal), cmp.Compare(b.last, a.last))
		})
		list = slices.Insert(list, at, s)
		found[s.origin] = list[:min(len(list), mostNewest)]
	})
	return found
}
