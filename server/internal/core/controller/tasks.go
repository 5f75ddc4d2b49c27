package controller

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// tasks is a group of goroutines. When one ends, all are cancelled. The caller waits for them with
// Ended.
type tasks struct {
	Cancel context.CancelFunc
	wait   sync.WaitGroup

	mu       sync.Mutex // guards problems
	problems []error
}

// NewTasks returns an empty group, and the context for its tasks.
func NewTasks(ctx context.Context) (*tasks, context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	return &tasks{Cancel: cancel}, ctx
}

// Start runs a task in the group. If it returns, even without an error, all other tasks are
// cancelled, so that its end cannot go unnoticed.
func (t *tasks) Start(ctx context.Context, name string, run func(context.Context) error) {
	t.wait.Go(func() {
		defer t.Cancel()
		if err := run(ctx); err != nil && !errors.Is(err, context.Canceled) {
			t.mu.Lock()
			t.problems = append(t.problems, fmt.Errorf("%s: %w", name, err))
			t.mu.Unlock()
		}
	})
}

// Ended returns a channel that is closed when all tasks have ended.
func (t *tasks) Ended() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		t.wait.Wait()
		close(done)
	}()
	return done
}

// Err returns the joined errors of the tasks.
func (t *tasks) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return errors.Join(t.problems...)
}
