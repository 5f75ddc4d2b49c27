package hostile

import (
	"context"
	"math"
	"sync"

	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// Search finds nothing, unless the bomb changes the response.
func (v *Provider) Search(_ context.Context, q *linkv1.SearchRequest) (*linkv1.SearchResponse, error) {
	id := v.peer.ID()
	answer := &linkv1.SearchResponse{Nodes: []*linkv1.SearchedNode{{Node: id[:], Outcome: linkv1.SearchOutcome_SEARCH_OUTCOME_ANSWERED}}}
	if v.bomb.search != nil {
		v.bomb.search(v.peer, q, answer)
	}
	v.peer.record(answer)
	return answer, nil
}

// Count counts nothing, unless the bomb changes the response.
func (v *Provider) Count(context.Context, *linkv1.CountRequest) (*linkv1.CountResponse, error) {
	answer := &linkv1.CountResponse{}
	if v.bomb.count != nil {
		v.bomb.count(v.peer, answer)
	}
	v.peer.record(answer)
	return answer, nil
}

// found returns valid events of one source.
func (p *Peer) found(first, count uint64) *linkv1.FetchEventsResponse {
	piece := &linkv1.EventPiece{Range: p.events(first, first+count-1)}
	for n := range count {
		piece.Events = append(piece.Events, event(first+n))
	}
	return &linkv1.FetchEventsResponse{
		Words: []string{"", "message"}, Contexts: []*modelv1.ContextId{{Node: piece.GetRange().GetSource().GetNode(), Number: 1}}, Pieces: []*linkv1.EventPiece{piece},
	}
}

// searchBombs returns malicious search responses.
func searchBombs() []*Bomb {
	bomb := func(name, sends string, aims []string, mutate func(*Peer, *linkv1.SearchRequest, *linkv1.SearchResponse)) *Bomb {
		return &Bomb{Name: name, Sends: sends, Asks: AskSearch, Aims: append(aims, "SearchResponse"), search: mutate}
	}
	return []*Bomb{
		bomb("search without end", "to each question that there is more, a little further on", []string{"EventPlace"}, func(p *Peer, q *linkv1.SearchRequest, a *linkv1.SearchResponse) {
			committed := int64(math.MaxInt64)
			if at := q.GetAfter().GetCommitted(); at > 0 {
				committed = at - 1
			}
			a.Through = &linkv1.EventPlace{Source: p.events(1, 1).GetSource(), Committed: committed}
		}),
		bomb("search in circles", "that there is more where it was asked before", []string{"EventPlace"}, func(p *Peer, _ *linkv1.SearchRequest, a *linkv1.SearchResponse) {
			a.Found = p.found(1, 10)
			a.Through = &linkv1.EventPlace{Source: p.events(1, 1).GetSource(), Committed: 5}
		}),
		bomb("more than was asked for", "60,000 events where 100 were asked for, of all times", []string{"EventPiece"}, func(p *Peer, _ *linkv1.SearchRequest, a *linkv1.SearchResponse) {
			a.Found = p.found(1, 60_000)
		}),
		{Name: "counts without end", Sends: "300,000 counts of events that overflow, of sizes and times that there are not, and from all numbers on", Asks: AskCount, Aims: []string{"CountResponse", "CountedSource"},
			count: func(p *Peer, a *linkv1.CountResponse) {
				a.Contexts = p.found(1, 1).GetContexts()
				a.Words = []string{"message"}
				for i := range 300_000 {
					a.Context = append(a.Context, 1)
					a.Name = append(a.Name, 1)
					a.Severity = append(a.Severity, math.MaxUint32)
					a.Value = append(a.Value, 1)
					a.Period = append(a.Period, math.MinInt64+int64(i))
					a.Size = append(a.Size, math.MinInt32)
					a.Count = append(a.Count, math.MaxUint64)
				}
				a.Sources = []*linkv1.CountedSource{{Source: p.events(1, 1).GetSource()}, {}}
			}},
		bomb("nodes that did not answer", "10,000 nodes that it says to have asked, with outcomes that there are not", []string{"SearchedNode"}, func(_ *Peer, _ *linkv1.SearchRequest, a *linkv1.SearchResponse) {
			for i := range 9_990 {
				id := make([]byte, 32)
				id[0], id[1] = byte(i), byte(i>>8)
				a.Nodes = append(a.Nodes, &linkv1.SearchedNode{Node: id, Outcome: math.MaxInt32})
			}
		}),
		bomb("invalid gaps", "1,000 gaps that end before they begin, with its own node ID, a foreign one or none", []string{"EventGap"}, func(p *Peer, _ *linkv1.SearchRequest, a *linkv1.SearchResponse) {
			id := p.ID()
			for i := range 1_000 {
				node := [][]byte{id[:], make([]byte, len(id)), nil}[i%3]
				a.Gaps = append(a.Gaps, &linkv1.EventGap{Node: node, From: math.MaxInt64, Until: math.MinInt64, Reason: "none\x00"})
			}
		}),
	}
}

// searchRequestBombs returns malicious search requests.
func searchRequestBombs() []*Bomb {
	search := func(name, sends, reason string, q *linkv1.SearchRequest, aims ...string) *Bomb {
		return &Bomb{Name: name, Sends: sends, Reason: reason, Aims: append(aims, "SearchRequest"), call: func(c *Calling) error {
			c.record(q)
			_, err := c.Link.Search(c.ctx, q)
			return proto.FromStatus(err)
		}}
	}
	whole := func() *linkv1.SearchRequest {
		return &linkv1.SearchRequest{Path: "/", Called: "/", Principal: &linkv1.Principal{Person: "x"}, Limit: math.MaxUint32, TimeoutNanoseconds: math.MaxInt64}
	}
	asked := whole()
	early := whole()
	costly := whole()
	for range 50_000 {
		asked.Asked = append(asked.Asked, make([]byte, 32))
	}
	early.After = &linkv1.EventPlace{Source: &linkv1.Origin{Node: make([]byte, 32)}, Committed: math.MinInt64}
	costly.Where = `[0,1,2,3,4,5,6,7,8,9].all(i, [0,1,2,3,4,5,6,7,8,9].all(j, [0,1,2,3,4,5,6,7,8,9].all(k, !message.matches("(a|b|ab)*c") && i + j + k >= 0)))`
	return []*Bomb{
		search("search that came by everybody", "a search that says to have passed 50,000 nodes", "more than 64 asked", asked),
		search("search before all time", "a search for what comes behind an event of 292 years before 1970", "before there was time", early, "EventPlace"),
		{Name: "count by nothing", Sends: "a count by what events do not have, every nanosecond", Reason: "cannot group events by", Aims: []string{"CountRequest"}, call: func(c *Calling) error {
			q := &linkv1.CountRequest{Search: whole(), By: terminalEscapes(1 << 20), EveryNanoseconds: 1, Of: "fields."}
			c.record(q)
			_, err := c.Link.Count(c.ctx, q)
			return proto.FromStatus(err)
		}},
		{Name: "searches at once", Sends: "500 searches at once, each under a condition that takes as long as it may, and for as long as it may", Aims: []string{"SearchRequest"}, call: func(c *Calling) error {
			ctx, cancel := context.WithTimeout(c.ctx, Within)
			defer cancel()
			c.record(costly)
			var searching sync.WaitGroup
			for range 500 {
				searching.Go(func() { _, _ = c.Link.Search(ctx, costly) })
			}
			searching.Wait()
			return nil
		}},
	}
}
