package server

import (
	"context"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// Count counts events at this node and at all below it.
func (a *api) Count(ctx context.Context, q *apiv1.CountRequest) (*apiv1.CountResponse, error) {
	s, filter, timeout, err := a.search(ctx, &apiv1.SearchRequest{Filter: q.GetFilter(), From: q.GetFrom(), Until: q.GetUntil(), Log: q.GetLog(), Timeout: q.GetTimeout(), Newest: true, Saved: q.GetSaved()})
	if err != nil {
		return nil, err
	}
	filter.blind, s.blind = true, true
	c := &census{search: s, by: q.GetBy(), of: q.GetOf()}
	if q.GetEvery() != "" {
		if c.every, err = time.ParseDuration(q.GetEvery()); err != nil || c.every == 0 {
			return nil, model.Errorf(model.KindInvalid, "every %.40q: write it like 1h", q.GetEvery())
		}
	}
	if err := c.check(); err != nil {
		return nil, err
	}
	limit := int(q.GetLimit())
	if limit == 0 {
		limit = usuallyRead
	}
	if limit > mostRead {
		return nil, model.Errorf(model.KindInvalid, "a limit of %d: 1 to %d are allowed", limit, mostRead)
	}
	counted := c.run(ctx, timeout)
	out := c.summary(&counted.tally, filter, limit)
	out.MoreMissing, out.Damaged = counted.more, uint32(len(c.damaged))
	for i := range counted.missing {
		out.Missing = append(out.Missing, counted.missing[i].message())
	}
	return out, nil
}
