package replication

import (
	"cmp"
	"fmt"
	"slices"

	"banyan/model"
)

// boundOffers drops the oldest epochs of nodes that exceed maxPerNode, and fails above maxOffers.
func boundOffers(offers map[model.EventSource][]model.CountedRange) error {
	ofNode, all := map[model.NodeID]int{}, 0
	for source, ranges := range offers {
		ofNode[source.Origin] += len(ranges)
		all += len(ranges)
	}
	for node, sum := range ofNode {
		if sum <= maxPerNode {
			continue
		}
		var starts []model.EventSource
		for source := range offers {
			if source.Origin == node {
				starts = append(starts, source)
			}
		}
		slices.SortFunc(starts, func(a, b model.EventSource) int { return cmp.Compare(a.Epoch.Ordinal, b.Epoch.Ordinal) })
		for _, oldest := range starts {
			if sum <= maxPerNode {
				break
			}
			sum, all = sum-len(offers[oldest]), all-len(offers[oldest])
			delete(offers, oldest)
		}
	}
	if all > maxOffers {
		return &model.Error{
			Kind: model.KindExhausted, Detail: fmt.Sprintf("the provider offers %d ranges of events, at most %d are supported", all, maxOffers),
			Remedy: "spread the nodes over several mounts",
		}
	}
	return nil
}
