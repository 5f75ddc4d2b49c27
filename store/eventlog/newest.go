package eventlog

import (
	"cmp"
	"context"
	"math"
	"slices"

	"banyan/model"
)

// maxNewest limits how many of a node's runs are searched for its newest event. Older runs may have
// matches, but are not worth the wait.
const maxNewest = 8

// Newest returns the commit time of each given node's newest wanted event. Nodes without one are
// omitted.
func (l *Log) Newest(ctx context.Context, nodes map[model.NodeID]bool, wanted func(*model.KeptEvent) bool) map[model.NodeID]model.Time {
	l.reading.RLock()
	defer l.reading.RUnlock()

	runs := l.runsOf(nodes)
	newest := map[model.NodeID]model.Time{}
	for origin, list := range runs {
		for _, s := range list {
			page := &Page{}
			q := Query{After: s.from - 1, Before: s.to + 1, Newest: true, Limit: 1, Wanted: wanted}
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

// runsOf returns the maxNewest newest runs of each given node, newest first.
func (l *Log) runsOf(nodes map[model.NodeID]bool) map[model.NodeID][]segmentRun {
	found := map[model.NodeID][]segmentRun{}
	l.eachRunWithin(func(source model.EventSource) (meant span) {
		if nodes[source.Origin] {
			meant = span{1, math.MaxUint64}
		}
		return meant
	}, func(s segmentRun) {
		list := found[s.origin]
		at, _ := slices.BinarySearchFunc(list, s, func(a, b segmentRun) int {
			return cmp.Or(cmp.Compare(b.epoch.Ordinal, a.epoch.Ordinal), cmp.Compare(b.last, a.last))
		})
		list = slices.Insert(list, at, s)
		found[s.origin] = list[:min(len(list), maxNewest)]
	})
	return found
}
