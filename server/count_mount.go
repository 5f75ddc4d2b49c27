package server

import (
	"context"
	"math"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// count asks the node behind the mount to count, which has less time than this one. Of what it tells counts what whoever asked may know of here.
func (m *searchedMount) count(ctx context.Context, c *census) (p countedPart) {
	request := &linkv1.CountRequest{Search: m.request(), By: c.by, EveryNanoseconds: int64(c.every), Of: c.of}
	deadline, _ := ctx.Deadline()
	request.Search.TimeoutNanoseconds = int64(time.Until(deadline) * 4 / 5)
	answer, err := patiently(ctx, m, request, m.hub.AskCount)
	var counts map[model.EventClass]uint64
	if err == nil {
		counts, err = proto.ToCounts(answer)
	}
	if err != nil {
		m.outcome = outcomeOfSearch(err)
		return p
	}
	p.cut, p.least = answer.GetCut(), model.Severity(min(answer.GetLeast(), math.MaxUint8))
	for class, count := range counts {
		alike := &model.KeptEvent{Event: model.Event{Context: class.Context, Name: class.Name, Severity: class.Severity}}
		if !m.ownerOf(class.Context).IsZero() && class.Severity >= m.search.Least && (m.search.name == "" || m.search.name == class.Name) && m.sight.knows(alike) {
			p.add(class, min(count, mostOfClass))
		}
	}
	p.sources = map[model.EventSource]uint64{}
	for _, s := range answer.GetSources() {
		if node, err := proto.ToNodeID(s.GetSource().GetNode()); err == nil {
			p.sources[model.EventSource{Origin: node, Epoch: proto.ToEpoch(s.GetSource().GetEpoch())}] = s.GetFrom()
		}
	}
	m.outcome, m.nodes, m.more = searchAnswered, toSearchedNodes(answer.GetNodes()), answer.GetMoreMissing()
	return p
}
