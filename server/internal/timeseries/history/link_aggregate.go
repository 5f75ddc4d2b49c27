package history

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto/linkv1"
)

// Aggregator evaluates an aggregation over variables of this node's tree, as far as a principal may
// see them. It returns nil if it has no capacity now.
type Aggregator = func(ctx context.Context, who access.Principal, of []model.Address, q *linkv1.AggregateRequest) (*linkv1.AggregateResponse, error)

// AskAggregate has the provider of a mount evaluate an aggregation over variables below it. It sets
// the request's addresses and skip_holes. The answer is nil if the samples have to be fetched
// instead: the provider is too old or busy, or it failed.
func (h *History) AskAggregate(ctx context.Context, who access.Principal, addresses []model.Address, q *linkv1.AggregateRequest) (answer *linkv1.AggregateResponse, timedOut bool) {
	point, mounted := h.cfg.Links().PointOf(addresses[0].Path)
	if !mounted || slices.ContainsFunc(addresses, func(at model.Address) bool { return !point.Path.Contains(at.Path) }) {
		return nil, false
	}
	orphans, err := h.readOrphans(ctx, who)
	if err != nil || slices.ContainsFunc(addresses, func(at model.Address) bool { return len(orphans.at(at)) > 0 }) {
		return nil, false // the provider knows nothing of them
	}

	rules := *h.copies.Load()
	q.Addresses = make([]string, len(addresses))
	for i, at := range addresses {
		q.Addresses[i] = addressBelow(point.Path, at)
		q.SkipHoles = q.GetSkipHoles() || rules.match(at) != nil
		if i > 0 && at.Path == addresses[i-1].Path {
			continue
		}
		if h.vacatedUntil(who, at) != 0 { // its owner would include the past of another device
			return nil, false
		}
		q.SkipHoles = q.GetSkipHoles() || h.predecessorsOf(at.Path) != nil
	}
	response, err := h.exchange(ctx, who, point, &linkv1.HistoryRequest{Aggregate: q, Limit: 1})
	if err != nil {
		return nil, failureOf(err) == TimedOut
	}
	return response.GetAggregate(), false
}

// HasHoles reports whether a copy could add to a page that was read from a time on.
func (s *Series) HasHoles(from int64) bool { return s.hasHoles(from) }

func (h *History) serveAggregate(ctx context.Context, who access.Principal, root model.Path, q *linkv1.AggregateRequest) (*linkv1.HistoryResponse, error) {
	addresses := make([]model.Address, len(q.GetAddresses()))
	for i, text := range q.GetAddresses() {
		var err error
		if addresses[i], err = addressFrom(root, text); err != nil {
			return nil, err
		}
	}
	answer := &linkv1.HistoryResponse{Revision: linkRevision}
	var err error
	if h.cfg.Aggregate != nil {
		answer.Aggregate, err = h.cfg.Aggregate(ctx, who, addresses, q)
	}
	return answer, err
}
