package index

import (
	"cmp"
	"context"
	"slices"

	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
)

// subscription collects changes until they are taken. Its fields are guarded by the index's lock.
type subscription struct {
	index   *Index
	wake    chan struct{} // capacity 1
	changes map[string]Change
	drills  bool // include drills
}

// Subscribe returns a subscription whose first changes are all open alerts. It has no drills.
func (x *Index) Subscribe(ctx context.Context) Subscription { return x.subscribe(ctx, false) }

// SubscribeWithDrills is Subscribe with drills.
func (x *Index) SubscribeWithDrills(ctx context.Context) Subscription { return x.subscribe(ctx, true) }

func (x *Index) subscribe(ctx context.Context, drills bool) Subscription {
	x.mu.Lock()
	defer x.mu.Unlock()
	x.refresh(ctx)
	s := &subscription{x, make(chan struct{}, 1), map[string]Change{}, drills}
	for id, a := range x.open {
		s.add(id, Change{After: a})
	}
	x.subscribers[s] = true
	return s
}

// maxUnseen is how many changes wait for a subscriber before alerts that came and went unseen are
// dropped. The event log has them.
const maxUnseen = 100_000

// add queues a change, merging it with one that is already queued for the same alert.
func (s *subscription) add(id string, c Change) {
	if lifecycle.IsDrill(id) && !s.drills {
		return
	}
	if earlier, waiting := s.changes[id]; waiting {
		c.Before = earlier.Before
		c.Unseen = c.Unseen || earlier.Unseen
	}
	s.changes[id] = c
	if c.Closed && c.Before == nil && len(s.changes) > maxUnseen {
		delete(s.changes, id)
	}
	controller.Signal(s.wake)
}

// Wake is signalled when Next has something to return.
func (s *subscription) Wake() <-chan struct{} { return s.wake }

// Next returns the changes since the last call, those of older alerts first.
func (s *subscription) Next() []Change {
	s.index.mu.Lock()
	waiting := s.changes
	s.changes = map[string]Change{}
	s.index.mu.Unlock()
	changes := make([]Change, 0, len(waiting))
	for _, c := range waiting {
		changes = append(changes, c)
	}
	slices.SortFunc(changes, func(a, b Change) int { return cmp.Compare(a.After.Since, b.After.Since) })
	return changes
}

// Close ends the subscription.
func (s *subscription) Close() {
	s.index.mu.Lock()
	defer s.index.mu.Unlock()
	delete(s.index.subscribers, s)
}
