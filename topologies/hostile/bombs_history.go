package hostile

import (
	"context"
	"math"
	"slices"

	"banyan/model"
	"banyan/proto"
	"banyan/proto/linkv1"
)

// History answers with one empty series, unless the bomb changes it.
func (v *Provider) History(context.Context, *linkv1.HistoryRequest) (*linkv1.HistoryResponse, error) {
	series := &linkv1.HistorySeries{Type: uint32(model.TypeFloat64), Data: []byte{0, 0}}
	if v.bomb.historySeries != nil {
		v.bomb.historySeries(series)
	}
	answer := &linkv1.HistoryResponse{Series: []*linkv1.HistorySeries{series}}
	if v.bomb.historyResponse != nil {
		v.bomb.historyResponse(answer)
	}
	v.peer.record(answer)
	return answer, nil
}

// askHistory sends a request in the name of some user.
func (c *Calling) askHistory(q *linkv1.HistoryRequest) error {
	q.Principal = &linkv1.Principal{Person: "x"}
	c.record(q)
	_, err := c.Link.History(c.ctx, q)
	return proto.FromStatus(err)
}

// historyBombs are malformed messages about past values.
func historyBombs() []*Bomb {
	return []*Bomb{
		{Name: "history that is not there", Sends: "a series that announces more samples than it has", Asks: AskHistory,
			Aims: []string{"HistoryResponse", "HistorySeries"}, historySeries: func(s *linkv1.HistorySeries) { s.Data = []byte{0xff, 0xff, 0xff, 0xff, 0x0f} }},
		{Name: "too many revisions of history", Sends: "more revised ranges than an answer may have", Asks: AskHistory,
			Aims: []string{"HistoryChanges", "HistoryChange", "HistoryRevision"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Changes = &linkv1.HistoryChanges{Contexts: []*linkv1.HistoryChange{{}}, Revisions: slices.Repeat([]*linkv1.HistoryRevision{{}}, 100_000)}
			}},
		{Name: "too many declared units", Sends: "more declared units than a series may have", Asks: AskHistory,
			Aims: []string{"DeclaredUnits", "DeclaredUnit"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				units := &linkv1.DeclaredUnits{Spans: slices.Repeat([]*linkv1.DeclaredUnit{{}}, 100_000)}
				answer.Changes = &linkv1.HistoryChanges{Revisions: []*linkv1.HistoryRevision{{Units: units}}}
			}},
		{Name: "too many removed series", Sends: "more removed series than an answer may have", Asks: AskHistory,
			Aims: []string{"RemovedResponse", "RemovedSeries"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Removed = &linkv1.RemovedResponse{Series: slices.Repeat([]*linkv1.RemovedSeries{{}}, 100_000)}
			}},
		{Name: "too many ancestors of a removed series", Sends: "more ancestors than a path can have", Asks: AskHistory,
			Aims: []string{"RemovedAncestor"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				above := slices.Repeat([]*linkv1.RemovedAncestor{{}}, 100_000)
				answer.Removed = &linkv1.RemovedResponse{Series: []*linkv1.RemovedSeries{{Above: above}}}
			}},
		{Name: "too many aggregates", Sends: "more groups and gaps than an answer may have", Asks: AskHistory,
			Aims: []string{"AggregateResponse", "AggregateGroup", "AggregateGap"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Aggregate = &linkv1.AggregateResponse{
					Groups: slices.Repeat([]*linkv1.AggregateGroup{{}}, 50_000), Gaps: slices.Repeat([]*linkv1.AggregateGap{{}}, 50_000),
				}
			}},
		{Name: "doubts about series that were not asked for", Sends: "shared times for 100,000 addresses", Asks: AskHistory,
			Aims: []string{"SameTimesEntry"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Aggregate = &linkv1.AggregateResponse{SameTimes: map[uint32]int64{}}
				for i := range uint32(100_000) {
					answer.Aggregate.SameTimes[i] = 1
				}
			}},
		{Name: "removed series outside the export", Sends: "a request for removed series at a path that leads upwards", Reason: "path",
			Aims: []string{"RemovedRequest"}, call: func(c *Calling) error {
				return c.askHistory(&linkv1.HistoryRequest{Removed: &linkv1.RemovedRequest{Below: "/../users"}})
			}},
		{Name: "moves outside the export", Sends: "a request for moves at a path that leads upwards", Reason: "path",
			Aims: []string{"MovesRequest"}, call: func(c *Calling) error {
				return c.askHistory(&linkv1.HistoryRequest{Moves: &linkv1.MovesRequest{Below: "/../users"}})
			}},
		{Name: "too many moves", Sends: "more moves than an answer may have", Asks: AskHistory,
			Aims: []string{"MovesResponse", "PastMove"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Moves = &linkv1.MovesResponse{Moves: slices.Repeat([]*linkv1.PastMove{{}}, 100_000)}
			}},
		{Name: "withdrawn data outside the export", Sends: "a question about stored data at a path that leads upwards", Reason: "path",
			Aims: []string{"WithdrawnRequest", "StoredEntry"}, call: func(c *Calling) error {
				return c.askHistory(&linkv1.HistoryRequest{Withdrawn: &linkv1.WithdrawnRequest{Entries: []*linkv1.StoredEntry{{Path: "/../users"}}}})
			}},
		{Name: "withdrawn data without end", Sends: "a million orders to delete, which nobody has asked for", Asks: AskHistory,
			Aims: []string{"WithdrawnResponse"}, historyResponse: func(answer *linkv1.HistoryResponse) {
				answer.Withdrawn = &linkv1.WithdrawnResponse{Entries: slices.Repeat([]linkv1.Retention{linkv1.Retention_RETENTION_DELETE}, 1<<20)}
			}},
		{Name: "an aggregate outside the export", Sends: "a request for a sum at a path that leads upwards", Reason: "path",
			Aims: []string{"AggregateRequest"}, call: func(c *Calling) error {
				return c.askHistory(&linkv1.HistoryRequest{Aggregate: &linkv1.AggregateRequest{
					Addresses: []string{"/../users:x"}, Groups: []uint32{0}, Expression: "x", Operation: "sum", Start: 1, End: 1,
				}})
			}},
		{Name: "history without a limit", Sends: "a request for four billion past samples", Reason: "the limit must be between",
			Aims: []string{"HistoryRequest"}, call: func(c *Calling) error {
				q := &linkv1.HistoryRequest{Principal: &linkv1.Principal{Person: "x"}, Addresses: []string{"/system:name"}, From: []int64{1}, Until: 2, Limit: math.MaxUint32}
				c.record(q)
				_, err := c.Link.History(c.ctx, q)
				return proto.FromStatus(err)
			}},
		{Name: "steps that overflow", Sends: "a request for the samples at steps whose times overflow", Reason: "out of range",
			Aims: []string{"QuerySteps"}, call: func(c *Calling) error {
				return c.askHistory(&linkv1.HistoryRequest{
					Addresses: []string{"/system:name"}, From: []int64{1}, Until: 2, Limit: 1, Steps: &linkv1.QuerySteps{Step: math.MaxInt64, Phase: math.MinInt64},
				})
			}},
		{Name: "changes of history outside the export", Sends: "a request for changes at a path that leads upwards", Reason: "path",
			Aims: []string{"HistoryChangesRequest"}, call: func(c *Calling) error {
				q := &linkv1.HistoryRequest{Principal: &linkv1.Principal{Person: "x"}, Limit: 1, Changes: &linkv1.HistoryChangesRequest{Path: "/../users", Revision: 1}}
				c.record(q)
				_, err := c.Link.History(c.ctx, q)
				return proto.FromStatus(err)
			}},
	}
}
