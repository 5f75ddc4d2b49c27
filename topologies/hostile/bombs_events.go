package hostile

import (
	"bytes"
	"context"
	"math"
	"slices"
	"sync"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
	"banyan/proto/modelv1"
)

// offeredEvents is how many events a hostile provider claims to have, unless a bomb changes it.
const offeredEvents = 100_000

// events returns a range of the provider's own events.
func (p *Peer) events(first, last uint64) *linkv1.EventRange {
	id := p.ID()
	return &linkv1.EventRange{Source: &linkv1.Origin{Node: id[:], Epoch: proto.FromEpoch(p.epoch)}, First: first, Last: last}
}

// OfferEvents offers events if the bomb is about events, and blocks on the victim's next poll.
func (v *Provider) OfferEvents(ctx context.Context, q *linkv1.OfferEventsRequest) (*linkv1.OfferEventsResponse, error) {
	if v.bomb.offer == nil && v.bomb.events == nil {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	if v.bomb.offer != nil && v.eventRequests.Add(1) > 1 {
		notify(v.peer.eventsProcessed)
	}
	if len(q.GetLogs()) > 0 && q.GetLogs()[0].GetAt() > 0 {
		<-ctx.Done()
		return nil, ctx.Err()
	}
	answer := &linkv1.OfferEventsResponse{Epoch: proto.FromEpoch(v.peer.epoch), Logs: []*linkv1.LogOffer{
		{At: 1, Ranges: []*linkv1.EventRange{v.peer.events(1, offeredEvents)}}, {Log: linkv1.EventLog_EVENT_LOG_ALERT, At: 1},
	}}
	if v.bomb.offer != nil {
		v.bomb.offer(v.peer, answer)
	}
	v.peer.record(answer)
	return answer, nil
}

// FetchEvents returns the bomb's events. A second request shows that the victim has carried on.
func (v *Provider) FetchEvents(_ context.Context, q *linkv1.FetchEventsRequest) (*linkv1.FetchEventsResponse, error) {
	if v.eventRequests.Add(1) > 1 {
		notify(v.peer.eventsProcessed)
	}
	answer := &linkv1.FetchEventsResponse{Words: []string{"", "message"}, Contexts: []*modelv1.ContextId{{Node: v.peer.events(1, 1).GetSource().GetNode(), Number: 1}}}
	for _, r := range q.GetRanges() {
		answer.Pieces = append(answer.Pieces, &linkv1.EventPiece{Range: r})
	}
	if v.bomb.events != nil && len(answer.GetPieces()) > 0 {
		v.bomb.events(answer)
	}
	v.peer.record(answer)
	return answer, nil
}

// awaitEventsProcessed exports a small tree, and returns once the victim has processed the events and asked
// for more.
func awaitEventsProcessed(f *Following) error {
	select {
	case <-f.eventsProcessed:
	default:
	}
	if err := honest(f); err != nil {
		return err
	}
	select {
	case <-f.eventsProcessed:
	case <-f.stream.Context().Done():
	}
	return nil
}

// event returns a valid event.
func event(number uint64) *linkv1.CopiedEvent {
	return &linkv1.CopiedEvent{Number: number, Committed: 1, Severity: uint32(model.SeverityError), Context: 1, Source: 1, Name: 2, Message: "evil"}
}

// eventBombs returns a provider's malicious event responses.
func eventBombs() []*Bomb {
	offer := func(name, sends string, mutate func(*Peer, *linkv1.OfferEventsResponse)) *Bomb {
		return &Bomb{Name: name, Sends: sends, Aims: []string{"OfferEventsResponse", "LogOffer", "EventRange"}, follow: awaitEventsProcessed, offer: mutate}
	}
	events := func(name, sends, reason string, aims []string, mutate func(*linkv1.FetchEventsResponse)) *Bomb {
		return &Bomb{Name: name, Sends: sends, Reason: reason, Aims: append(aims, "FetchEventsResponse", "EventPiece"), follow: awaitEventsProcessed, events: mutate}
	}
	return []*Bomb{
		offer("events of everybody", "an offer of events of 90,000 nodes", func(p *Peer, a *linkv1.OfferEventsResponse) {
			for i := range 90_000 {
				r := p.events(1, math.MaxUint64>>2-1)
				r.Source.Node = make([]byte, 32)
				r.Source.Node[0] = byte(i)
				r.Source.Node[1] = byte(i >> 8)
				r.Source.Node[2] = byte(i >> 16)
				a.Logs[0].Ranges = append(a.Logs[0].Ranges, r)
			}
		}),
		offer("lost events without end", "an offer of 45,000 gaps in its own events", func(p *Peer, a *linkv1.OfferEventsResponse) {
			a.Logs[0].Ranges = nil
			for i := range uint64(45_000) {
				r := p.events(2*i+1, 2*i+1)
				r.Lost = true
				r.Through = []uint64{math.MaxUint64, 0, 0, 0, 0, 2*i + 2}
				a.Logs[0].Ranges = append(a.Logs[0].Ranges, r)
			}
		}),
		offer("logs that there are not", "an offer of a log that nobody knows", func(_ *Peer, a *linkv1.OfferEventsResponse) { a.Logs[1].Log = math.MinInt32 }),
		offer("crooked range", "an offer of a range that ends before it begins", func(_ *Peer, a *linkv1.OfferEventsResponse) { a.Logs[0].Ranges[0].First = math.MaxUint64 }),
		events("events that nobody asked for", "events with other numbers than those that were asked for", "", []string{"EventRange"}, func(a *linkv1.FetchEventsResponse) {
			a.Pieces[0].Range.First, a.Pieces[0].Range.Last = 1, math.MaxUint64>>3
		}),
		events("events without words", "5,000 events that name words and contexts that are not there", "", []string{"CopiedEvent", "CopiedField"}, func(a *linkv1.FetchEventsResponse) {
			r := a.Pieces[0].GetRange()
			for n := r.GetFirst(); n <= r.GetLast(); n++ {
				e := event(n)
				e.Context = math.MaxUint32
				e.Name = math.MaxUint32
				e.Severity = math.MaxUint32
				e.Fields = []*linkv1.CopiedField{{Name: 9, Value: &modelv1.Value{}}}
				a.Pieces[0].Events = append(a.Pieces[0].Events, e)
			}
		}),
		events("events that go back", "events with falling numbers", "", []string{"CopiedEvent"}, func(a *linkv1.FetchEventsResponse) {
			last := a.Pieces[0].GetRange().GetLast()
			a.Pieces[0].Events = []*linkv1.CopiedEvent{event(last), event(last - 1), event(0)}
		}),
		events("event as a book", "an event with a message of 1.5 MiB that rings, and as many raw bytes", "", []string{"CopiedEvent"}, func(a *linkv1.FetchEventsResponse) {
			e := event(a.Pieces[0].GetRange().GetLast())
			e.Message = terminalEscapes(3 << 19)
			e.Raw = make([]byte, 3<<19)
			a.Pieces[0].Events = []*linkv1.CopiedEvent{e}
		}),
		events("fields without end", "events with 50,000 fields each", "more than 256 fields", []string{"CopiedField"}, func(a *linkv1.FetchEventsResponse) {
			r := a.Pieces[0].GetRange()
			for n := r.GetFirst(); n < r.GetFirst()+4; n++ {
				e := event(n)
				for range 50_000 {
					e.Fields = append(e.Fields, &linkv1.CopiedField{Name: 2, Value: &modelv1.Value{Kind: &modelv1.Value_Bytes{Bytes: []byte("x")}}})
				}
				a.Pieces[0].Events = append(a.Pieces[0].Events, e)
			}
		}),
		events("table in an event", "an event with a table of 60,000 rows", "", []string{"CopiedField", "Table"}, func(a *linkv1.FetchEventsResponse) {
			e := event(a.Pieces[0].GetRange().GetLast())
			e.Fields = []*linkv1.CopiedField{{Name: 2, Value: wideTable(1, 60_000)}}
			a.Pieces[0].Events = []*linkv1.CopiedEvent{e}
		}),
	}
}

// eventRequestBombs returns a consumer's malicious event requests.
func eventRequestBombs() []*Bomb {
	offers := func(name, sends, reason string, aims []string, q *linkv1.OfferEventsRequest) *Bomb {
		return &Bomb{Name: name, Sends: sends, Reason: reason, Aims: append(aims, "OfferEventsRequest"), call: func(c *Calling) error {
			c.record(q)
			_, err := c.Link.OfferEvents(c.ctx, q)
			return proto.FromStatus(err)
		}}
	}
	fetch := func(name, sends, reason string, build func(*Calling) *linkv1.FetchEventsRequest) *Bomb {
		return &Bomb{Name: name, Sends: sends, Reason: reason, Aims: []string{"FetchEventsRequest", "EventRange"}, call: func(c *Calling) error {
			q := build(c)
			c.record(q)
			_, err := c.Link.FetchEvents(c.ctx, q)
			return proto.FromStatus(err)
		}}
	}
	wishes := make([]*linkv1.LogWish, 100_000)
	for i := range wishes {
		wishes[i] = &linkv1.LogWish{}
	}
	return []*Bomb{
		offers("wishes without end", "a question for 100,000 logs", "more than 16 logs", []string{"LogWish"}, &linkv1.OfferEventsRequest{Logs: wishes}),
		offers("wish for nothing", "a question for a log that there is not, to be answered after 292 years", "no such log", []string{"LogWish"},
			&linkv1.OfferEventsRequest{WaitNanoseconds: math.MaxInt64, Logs: []*linkv1.LogWish{{Log: math.MaxInt32, Severity: math.MaxUint32, At: math.MaxUint64}}}),
		fetch("ranges without end", "a question for 50,000 ranges of events", "more than 1024 ranges", func(c *Calling) *linkv1.FetchEventsRequest {
			q := &linkv1.FetchEventsRequest{}
			for range 50_000 {
				q.Ranges = append(q.Ranges, c.events(1, 2))
			}
			return q
		}),
		fetch("all events a thousand times", "a question for all events of the victim, 1,000 times in one", "at most 64 are allowed", func(c *Calling) *linkv1.FetchEventsRequest {
			q := &linkv1.FetchEventsRequest{Bytes: math.MaxUint32}
			all := c.offered()
			for range 1000 {
				q.Ranges = append(q.Ranges, all)
			}
			return q
		}),
		fetch("costly condition", "a question for all events of the victim, 60 times in one, under a condition that takes as long as it may", "", func(c *Calling) *linkv1.FetchEventsRequest {
			each := `fields.all(a, fields.all(b, fields.all(c, message.matches("(a|b|ab)*c") || true)))`
			all := c.offered()
			q := &linkv1.FetchEventsRequest{Bytes: math.MaxUint32, Where: "[0,1,2,3,4,5,6,7,8,9].all(i, [0,1,2,3,4,5,6,7,8,9].all(j, [0,1,2,3,4,5,6,7,8,9].all(k, " + each + " && i + j + k >= 0)))"}
			for range 60 {
				q.Ranges = append(q.Ranges, all)
			}
			return q
		}),
		fetch("crooked question", "a question for events 9 to 3", "a range of events from 9 to 3", func(c *Calling) *linkv1.FetchEventsRequest {
			return &linkv1.FetchEventsRequest{Ranges: []*linkv1.EventRange{c.events(9, 3)}}
		}),
		{Name: "fetches at once", Sends: "500 questions at once, each for all events of the victim 60 times, and again when it is answered", Aims: []string{"FetchEventsRequest"}, call: fetchesAtOnce},
		{Name: "answers that nobody reads", Sends: "500 questions for all events of the victim, and no room for the answers", Aims: []string{"FetchEventsRequest"}, Rude: true, call: func(c *Calling) error {
			return c.sendWithoutReading(linkv1.LinkService_FetchEvents_FullMethodName, c.allEvents())
		}},
		{Name: "waits without end", Sends: "that it waits for events, 1,000 times at once", Aims: []string{"OfferEventsRequest"}, call: func(c *Calling) error {
			ctx, cancel := context.WithTimeout(c.ctx, Within)
			defer cancel()
			q := &linkv1.OfferEventsRequest{WaitNanoseconds: math.MaxInt64, Logs: []*linkv1.LogWish{{Severity: uint32(model.SeverityCritical)}}}
			c.record(q)
			var asking sync.WaitGroup
			for range 1000 {
				asking.Go(func() { _, _ = c.Link.OfferEvents(ctx, q) })
			}
			asking.Wait()
			return nil
		}},
	}
}

// allEvents requests the victim's own events 60 times in one message.
func (c *Calling) allEvents() *linkv1.FetchEventsRequest {
	return &linkv1.FetchEventsRequest{Bytes: math.MaxUint32, Ranges: slices.Repeat([]*linkv1.EventRange{c.offered()}, 60)}
}

func fetchesAtOnce(c *Calling) error {
	q := c.allEvents()
	c.record(q)
	ctx, cancel := context.WithTimeout(c.ctx, Within)
	defer cancel()
	var asking sync.WaitGroup
	for range 500 {
		asking.Go(func() {
			for ctx.Err() == nil {
				if _, err := c.Link.FetchEvents(ctx, q); err != nil {
					return
				}
			}
		})
	}
	asking.Wait()
	return nil
}

// offered returns the range of its own events that the victim offers.
func (c *Calling) offered() *linkv1.EventRange {
	answer, err := c.Link.OfferEvents(c.ctx, &linkv1.OfferEventsRequest{Logs: []*linkv1.LogWish{{}}})
	if err != nil {
		return c.events(1, 1) // the error will show in the response to the bomb
	}
	for _, r := range answer.GetLogs()[0].GetRanges() {
		if !r.GetLost() && bytes.Equal(r.GetSource().GetNode(), c.Victim[:]) {
			return r
		}
	}
	return c.events(1, 1)
}
