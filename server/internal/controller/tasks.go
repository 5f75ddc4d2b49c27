package controller

import (
	"context"
	"errors"
	"fmt"
	"sync"
)

// tasks are goroutines that belong together: when one ends, all do, and whoever started them waits for them.
type tasks struct {
	Cancel context.CancelFunc
	wait   sync.WaitGroup

	mu       sync.Mutex // guards problems
	problems []error
}

// NewTasks makes a group without tasks, and the context under which they run.
func NewTasks(ctx context.Context) (*tasks, context.Context) {
	ctx, cancel := context.WithCancel(ctx)
	return &tasks{Cancel: cancel}, ctx
}

// Start runs a task until the context ends. A part that ended by itself is not missed in silence: all others end too.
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

// Ended is closed when all tasks have ended.
func (t *tasks) Ended() <-chan struct{} {
	done := make(chan struct{})
	go func() {
		t.wait.Wait()
		close(done)
	}()
	return done
}

// Err is what went wrong.
func (t *tasks) Err() error {
	t.mu.Lock()
	defer t.mu.Unlock()
	return errors.Join(t.problems...)
}
