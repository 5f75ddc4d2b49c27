package events

import (
	"cmp"
	"context"
	"slices"
	"time"

	"banyan/cmd/banyan/internal/cli"
	"banyan/model"
	"banyan/proto/apiv1"
)

// retryInterval is the interval between retries of nodes that did not respond.
const retryInterval = 5 * time.Second

// lateSearch retries a search on nodes that did not respond, and passes on the events that are new.
type lateSearch struct {
	client *cli.Client
	q      *apiv1.SearchRequest
	flags  *eventFlags
	seen   map[[2]string]bool // events, by node and position
}

// markSeen records events as seen, and returns those that are new.
func (l *lateSearch) markSeen(events []*apiv1.Event) (unseen []*apiv1.Event) {
	for _, e := range events {
		if id := [2]string{e.GetNode(), e.GetPosition()}; !l.seen[id] {
			l.seen[id] = true
			unseen = append(unseen, e)
		}
	}
	return unseen
}

// run retries until all nodes have responded or --late has elapsed, and returns those still missing.
func (l *lateSearch) run(ctx context.Context, missing []*apiv1.MissingNode, take func(*apiv1.MissingNode, []*apiv1.Event) error) ([]*apiv1.MissingNode, error) {
	for until := time.Now().Add(l.flags.late); len(missing) > 0 && time.Now().Before(until); {
		select {
		case <-time.After(min(retryInterval, time.Until(until))):
		case <-ctx.Done():
			return missing, ctx.Err()
		}
		var left []*apiv1.MissingNode
		for i, node := range missing {
			if !time.Now().Before(until) {
				left = append(left, missing[i:]...)
				break
			}
			still, err := l.searchNode(ctx, node, take)
			switch model.KindOf(err) {
			case model.KindUnavailable, model.KindTimeout, model.KindNotFound: // the queried node, or the missing one's mount, may return
				still = node
			default:
				if err != nil {
					return missing, err
				}
			}
			if still != nil {
				left = append(left, still)
			}
		}
		missing = left
	}
	return missing, nil
}

// searchNode searches one node, and returns it if it is still missing.
func (l *lateSearch) searchNode(ctx context.Context, node *apiv1.MissingNode, take func(*apiv1.MissingNode, []*apiv1.Event) error) (*apiv1.MissingNode, error) {
	q := &apiv1.SearchRequest{
		Filter: &apiv1.EventFilter{
			Path: node.GetPath(), Severity: l.q.GetFilter().GetSeverity(), Source: l.q.GetFilter().GetSource(), Name: l.q.GetFilter().GetName(), Text: l.q.GetFilter().GetText(),
			Where: l.q.GetFilter().GetWhere(), Anywhere: l.q.GetFilter().GetAnywhere(),
		},
		From: l.q.GetFrom(), Until: l.q.GetUntil(), Newest: l.q.GetNewest(), Log: l.q.GetLog(), Timeout: l.q.GetTimeout(), Saved: l.q.GetSaved(),
	}
	var all []*apiv1.Event
	gaps, err := searchAll(ctx, l.client, q, l.flags, func(page []*apiv1.Event) error {
		all = append(all, page...)
		return nil
	})
	if err != nil {
		return nil, err
	}
	for _, m := range gaps.missing {
		if m.GetId() == node.GetId() && !hasLostFiles(m) {
			return m, nil
		}
	}
	return nil, take(node, l.markSeen(all))
}

// showLate prints the events of a node that responded late, newest last.
func showLate(c *cli.Invocation, f *eventFlags) func(*apiv1.MissingNode, []*apiv1.Event) error {
	return func(node *apiv1.MissingNode, events []*apiv1.Event) error {
		c.Note("%s has answered: %d more", node.GetName(), len(events))
		slices.SortStableFunc(events, func(a, b *apiv1.Event) int { return cmp.Compare(committedAt(a), committedAt(b)) })
		if f.format != "" {
			return saveEvents(c, events, f.format)
		}
		return printEvents(c, events, false)
	}
}

// committedAt is when an event's node stored it, or 0 if the time is malformed.
func committedAt(e *apiv1.Event) model.Time {
	at, _ := model.ParseTime(e.GetCommitted())
	return at
}

// savedFrom resolves the start of a saved search's time range, so that retries use the same one. It
// is empty if the search has no start.
func savedFrom(ctx context.Context, client *cli.Client, name string) (string, error) {
	path, err := searchesPath.Child(name)
	if err != nil {
		return "", err
	}
	address := model.Address{Path: path, Name: "since"}
	got, err := cli.Ask(ctx, client, "events search", address, client.Trees.Get, &apiv1.GetRequest{Address: address.String()})
	if err != nil {
		return "", err
	}
	since, err := time.ParseDuration(got.GetValue().GetStringValue())
	if err != nil || since <= 0 {
		return "", err
	}
	return model.TimeOf(time.Now().Add(-since)).String(), nil
}
