package replication

import (
	"context"
	"time"

	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/search"
)

// Count counts events for a link's consumer, on this node and those behind it.
func (x *eventExports) Count(ctx context.Context, link string, q *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	e, err := x.Of(link, q.GetSearch().GetExport())
	if err != nil {
		return nil, err
	}
	turns, leave, err := e.enterSearch(ctx, &x.replication.searcher.Peers, link)
	if err != nil {
		return nil, err
	}
	defer leave()
	s, err := x.buildQuery(link, e, q.GetSearch(), turns)
	if err != nil {
		return nil, err
	}
	s.Blind = true
	c := &search.Census{Query: s, By: q.GetBy(), Every: time.Duration(q.GetEveryNanoseconds()), Of: q.GetOf()}
	if err := c.Check(); err != nil {
		return nil, err
	}
	counted := c.Run(ctx, timeoutOf(q.GetSearch()))
	answer := proto.FromCounts(counted.Counts)
	answer.Least = uint32(e.selected.LeastEvent())
	answer.Cut = counted.Cut
	answer.Nodes = e.searchedNodes(s.Node.ID, &counted.Responses, counted.Missing)
	answer.MoreMissing, answer.ExactTerms = counted.More, true
	answer.Gaps = search.LinkGaps(counted.Gaps)
	shown, _ := e.Owners.Now()
	for of, from := range counted.Sources {
		if shown[of.Origin] {
			answer.Sources = append(answer.Sources, &linkv1.CountedSource{Source: &linkv1.Origin{Node: of.Origin[:], Epoch: proto.FromEpoch(of.Epoch)}, From: from})
		}
	}
	return answer, nil
}
