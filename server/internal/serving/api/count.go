package api

import (
	"context"

	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
)

// Count counts events at this node and at all below it.
func (a *API) Count(ctx context.Context, q *apiv1.CountRequest) (*apiv1.CountResponse, error) {
	s, filter, timeout, err := a.NewSearch(ctx, &apiv1.SearchRequest{Filter: q.GetFilter(), From: q.GetFrom(), Until: q.GetUntil(), Log: q.GetLog(), Timeout: q.GetTimeout(), Newest: true, Saved: q.GetSaved()})
	if err != nil {
		return nil, err
	}
	filter.Blind, s.Blind = true, true
	c := &search.Census{Query: s, By: q.GetBy(), Of: q.GetOf()}
	if q.GetEvery() != "" {
		if c.Every, err = model.ParseDuration(q.GetEvery()); err != nil || c.Every == 0 {
			return nil, model.Errorf(model.KindInvalid, "every %.40q: write it like 1h", q.GetEvery())
		}
	}
	if err := c.Check(); err != nil {
		return nil, err
	}
	limit := int(q.GetLimit())
	if limit == 0 {
		limit = eventrecorder.UsuallyRead
	}
	if limit < 1 || limit > eventrecorder.MostRead {
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, eventrecorder.MostRead)
	}
	counted := c.Run(ctx, timeout)
	out := c.Summary(&counted.Tally, filter, limit)
	out.MoreMissing, out.Damaged = counted.More, uint32(len(c.Damaged))
	out.Gaps = search.GapMessages(counted.Gaps)
	for i := range counted.Missing {
		out.Missing = append(out.Missing, counted.Missing[i].Message())
	}
	return out, nil
}
