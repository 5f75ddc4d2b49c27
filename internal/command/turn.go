package command

import (
	"context"
	"slices"
	"sync"
)

// maxOvertakes is how many command requests may go ahead of a waiting poll, so that a flood of
// commands cannot make values stale.
const maxOvertakes = 8

// Turn is a mutex for a bus that carries one request at a time. It is granted in FIFO order, except
// that the requests of commands have priority. The zero value is unlocked.
type Turn struct {
	mu               sync.Mutex // guards the rest
	taken            bool
	urgent, ordinary []chan struct{}
	overtakes        int
}

// Take acquires the lock, or returns an error when ctx ends.
func (t *Turn) Take(ctx context.Context) error {
	queue := &t.ordinary
	if From(ctx) != nil {
		queue = &t.urgent
	}

	t.mu.Lock()
	if !t.taken {
		t.taken = true
		t.mu.Unlock()
		return nil
	}
	granted := make(chan struct{})
	*queue = append(*queue, granted)
	t.mu.Unlock()

	select {
	case <-granted:
		return nil
	case <-ctx.Done():
	}

	t.mu.Lock()
	defer t.mu.Unlock()
	if at := slices.Index(*queue, granted); at >= 0 {
		*queue = slices.Delete(*queue, at, at+1)
	} else {
		t.grantNext() // it was granted meanwhile
	}
	return ctx.Err()
}

// Free releases the lock.
func (t *Turn) Free() {
	t.mu.Lock()
	defer t.mu.Unlock()
	t.grantNext()
}

// grantNext hands the lock to the next waiter, if there is one. The caller holds mu.
func (t *Turn) grantNext() {
	queue := &t.ordinary
	switch {
	case len(t.ordinary) == 0:
		queue, t.overtakes = &t.urgent, 0
	case len(t.urgent) > 0 && t.overtakes < maxOvertakes:
		queue = &t.urgent
		t.overtakes++
	default:
		t.overtakes = 0
	}

	if t.taken = len(*queue) > 0; t.taken {
		close((*queue)[0])
		*queue = (*queue)[1:]
	}
}
