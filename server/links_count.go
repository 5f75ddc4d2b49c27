package server

import (
	"context"
	"time"

	"banyan/proto"
	"banyan/proto/linkv1"
)

// count counts events for the consumer of a link: here, and at the nodes behind this one.
func (x *eventExports) count(ctx context.Context, link string, q *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	e, err := x.of(link, q.GetSearch().GetExport())
	if err != nil {
		return nil, err
	}
	leave, err := e.searchesOf(link).asked.enter(ctx)
	if err != nil {
		return nil, err
	}
	defer leave()
	s, err := x.question(link, e, q.GetSearch())
	if err != nil {
		return nil, err
	}
	s.blind = true
	c := &census{search: s, by: q.GetBy(), every: time.Duration(q.GetEveryNanoseconds()), of: q.GetOf()}
	if err := c.check(); err != nil {
		return nil, err
	}
	counted := c.run(ctx, timeoutOf(q.GetSearch()))
	answer := proto.FromCounts(counted.counts)
	answer.Least, answer.Cut, answer.Nodes = uint32(e.selected.LeastEvent()), counted.cut, e.searchedNodes(s.node.ID, &counted.responses, counted.missing)
	answer.MoreMissing = counted.more
	shown, _ := e.owners.now()
	for of, from := range counted.sources {
		if shown[of.Origin] {
			answer.Sources = append(answer.Sources, &linkv1.CountedSource{Source: &linkv1.Origin{Node: of.Origin[:], Epoch: proto.FromEpoch(of.Epoch)}, From: from})
		}
	}
	return answer, nil
}
