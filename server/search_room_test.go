package server

import (
	"context"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/proto/linkv1"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/events/search"
)

// crowdedNodes is a set of peers that report more missing nodes than a response can name.
type crowdedNodes struct{ silentNodes }

const unnamed = 7

func (p crowdedNodes) Search(s *search.Query) []*search.Mount {
	mounts := p.silentNodes.Search(s)
	mounts[0].Hub = p
	return mounts
}

func (crowdedNodes) AskSearch(context.Context, string, *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	return &linkv1.SearchResponse{MoreMissing: unnamed}, nil
}

func (crowdedNodes) AskCount(context.Context, string, *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	return &linkv1.CountResponse{MoreMissing: unnamed}, nil
}

// TestOthersAreCounted checks that a response names some of many missing nodes and counts the rest,
// including those that other nodes only counted.
func TestOthersAreCounted(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := makeNode(t, "hq").idle("hq").node
	n.searcher.Connect(crowdedNodes{})
	ask := auth.WithCaller(t.Context(), auth.Caller{Principal: administrator})
	if found, err := n.api.Search(ask, &apiv1.SearchRequest{}); err != nil || found.GetMoreMissing() != unnamed {
		t.Errorf("a search tells of %d others: %v", found.GetMoreMissing(), err)
	}
	if counted, err := n.api.Count(ask, &apiv1.CountRequest{}); err != nil || counted.GetMoreMissing() != unnamed {
		t.Errorf("a count tells of %d others: %v", counted.GetMoreMissing(), err)
	}
	all := &search.MissingNodes{Named: map[model.NodeID]*search.MissingNode{}, Others: map[model.NodeID]bool{}}
	for range 2 {
		for i := range search.MostMissing + 5 {
			m := search.MissingNode{}
			m.Node = model.NodeID{1, byte(i), byte(i >> 8)}
			all.Add(m)
		}
	}
	if more := all.More([]*search.Mount{{More: 3}, {}}); len(all.Named) != search.MostMissing || more != 8 {
		t.Errorf("%d are named, and %d others missing", len(all.Named), more)
	}
}
