package changes

import (
	"context"
	"sync"

	"banyan/model"
)

// locks lets one commit at a time read and replace a context's values. Otherwise two requests would
// record the same old value, and the value between them would be lost.
type locks struct {
	mu   sync.Mutex
	held map[model.ContextID]chan struct{} // each is closed on release
}

// acquire takes all the locks at once, so that two batches cannot wait for each other.
func (l *locks) acquire(ctx context.Context, ids []model.ContextID) (release func(), err error) {
	released := make(chan struct{})
	for other := l.try(ids, released); other != nil; other = l.try(ids, released) {
		select {
		case <-other:
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}

	return func() {
		l.mu.Lock()
		defer l.mu.Unlock()
		for _, id := range ids {
			delete(l.held, id)
		}
		close(released)
	}, nil
}

// try takes the locks, or returns what to wait for.
func (l *locks) try(ids []model.ContextID, released chan struct{}) chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	for _, id := range ids {
		if other := l.held[id]; other != nil {
			return other
		}
	}

	if l.held == nil {
		l.held = map[model.ContextID]chan struct{}{}
	}
	for _, id := range ids {
		l.held[id] = released
	}
	return nil
}
