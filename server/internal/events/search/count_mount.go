package search

import (
	"context"
	"math"
	"time"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/server/internal/events/eventrecorder"
)

// count asks the node behind the mount to count, with a shorter timeout than ours. It keeps only
// the counts that the caller may see here.
func (m *Mount) count(ctx context.Context, c *Census) (p CountedPart) {
	request := &linkv1.CountRequest{Search: m.Request(), By: c.By, EveryNanoseconds: int64(c.Every), Of: c.Of}
	deadline, _ := ctx.Deadline()
	request.Search.TimeoutNanoseconds = int64(peerTimeout(time.Until(deadline)))
	answer, err := withBreaker(ctx, m, request, m.Hub.AskCount)
	var counts map[model.EventClass]uint64
	if err == nil {
		counts, err = proto.ToCounts(answer)
	}
	m.Nodes = toSearchedNodes(answer.GetNodes())
	if err == nil && m.widened {
		counts, err = m.recount(ctx, c)
	} else if err == nil && !answer.GetExactTerms() && !m.search.Words.IsPlain() {
		err = inexact()
	} else if err == nil {
		counts, err = m.visibleCounts(ctx, c, counts)
	}
	if err != nil {
		m.Outcome, m.Nodes = outcomeOfSearch(err), nil
		return p
	}
	p.Cut = answer.GetCut()
	p.least = model.Severity(min(answer.GetLeast(), math.MaxUint8))
	for class, count := range counts {
		p.add(class, min(count, maxPerClass))
	}
	p.Sources = map[model.EventSource]uint64{}
	for _, s := range answer.GetSources() {
		if node, err := proto.ToNodeID(s.GetSource().GetNode()); err == nil {
			p.Sources[model.EventSource{Origin: node, Epoch: proto.ToEpoch(s.GetSource().GetEpoch())}] = s.GetFrom()
		}
	}
	m.Outcome = SearchAnswered
	m.Nodes = toSearchedNodes(answer.GetNodes())
	m.More = answer.GetMoreMissing()
	m.noteOutages(answer.GetGaps())
	return p
}

// recount counts for a peer whose own count cannot be used, for example because terms were
// withheld from it. It fetches the candidates page by page; Ask keeps those that match. If time
// runs out it returns an error, and the peer is reported as missing.
func (m *Mount) recount(ctx context.Context, c *Census) (map[model.EventClass]uint64, error) {
	var counted Tally
	for after := (model.EventPlace{}); ; {
		page := m.Ask(ctx, after, eventrecorder.MostRead)
		if page.Err != nil {
			return nil, page.Err
		}
		if (&branch{branchAnswer: branchAnswer{nodes: m.Nodes}}).hasNewlyMissing(page.nodes) {
			return nil, model.Errorf(model.KindTimeout, "a node behind %s did not answer for all pages", m.Point.Path)
		}
		for i := range page.Events {
			if class, counts := c.classOf(&page.Events[i]); counts {
				counted.add(class, 1)
			}
		}
		if after = page.through; after.IsZero() {
			return counted.Counts, nil
		}
		clear(m.accepted) // later pages start after this one, so they cannot repeat its events
	}
}
