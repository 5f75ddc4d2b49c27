// Package memguard keeps requests and scrapes within the memory limit of the process. A Room is a
// weighted semaphore that queues large requests by their estimated size. A Guard cancels work when
// the measured memory use reaches the limit.
//
// It does not find the limit, which memlimit does, and must not be used for alerts and rules.
package memguard

import (
	"context"
	"errors"
	"sync/atomic"
	"time"

	"banyan/internal/sys/memlimit"
	"banyan/model"
)

const (
	// Memory use is polled at an interval that assumes an allocation rate of 8 GB/s, within these bounds.
	minInterval, maxInterval = 2 * time.Millisecond, 250 * time.Millisecond
	// negligible allocations are never refused.
	negligible = 2 << 20
)

// Memory is the memory of the process, as in package memlimit. Tests have their own.
type Memory struct {
	Headroom func() int64
	Collect  func()
}

// Process is the real memory.
var Process = Memory{Headroom: memlimit.Headroom, Collect: memlimit.Collect}

// Guard stops one kind of work when the process reaches its limit.
type Guard struct {
	memory   Memory
	refusal  model.Error
	retrying chan struct{}                 // capacity 1: held during a second attempt
	reached  atomic.Pointer[chan struct{}] // closed and replaced when the limit is reached
}

// New returns a guard for work such as "the query". hint says how to make that smaller.
func New(memory Memory, work, hint string) *Guard {
	refusal := *model.Errorf(model.KindExhausted, "%s needs %w", work, ErrNoMemory)
	refusal.Remedy = hint + ", or give the node more memory"
	g := &Guard{memory: memory, refusal: refusal, retrying: make(chan struct{}, 1)}
	g.reached.Store(new(make(chan struct{})))
	return g
}

// ErrNoMemory is wrapped by the errors of a Guard.
var ErrNoMemory = errors.New("more memory than the node has left")

// Run calls work, and cancels its context if the process reaches its limit. The cause may have been
// garbage or other work, so it then calls work once more, after a collection and one caller at a
// time. If that is stopped too, or runs out of time, the error is of kind exhausted.
func (g *Guard) Run(ctx context.Context, work func(context.Context) error) error {
	stopped, err := g.attempt(ctx, work)
	if !stopped {
		return err
	}

	select {
	case g.retrying <- struct{}{}:
		defer func() { <-g.retrying }()
	case <-ctx.Done():
		return new(g.refusal)
	}
	g.memory.Collect() // the garbage of the previous caller
	err = g.Once(ctx, work)
	if err != nil && ctx.Err() != nil { // it ran out of time only because of the second attempt
		return new(g.refusal)
	}
	return err
}

// Once is Run without a second attempt.
func (g *Guard) Once(ctx context.Context, work func(context.Context) error) error {
	stopped, err := g.attempt(ctx, work)
	if !stopped {
		return err
	}
	return new(g.refusal)
}

func (g *Guard) attempt(ctx context.Context, work func(context.Context) error) (stopped bool, err error) {
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	watch := time.AfterFunc(minInterval, func() { // most work has ended by then
		if g.awaitLimit(ctx) {
			cancel(ErrNoMemory)
		}
	})
	defer watch.Stop()

	err = work(ctx)
	if err == nil || !errors.Is(context.Cause(ctx), ErrNoMemory) {
		return false, err
	}
	g.memory.Collect()
	return true, err
}

// awaitLimit reports whether the process reaches its limit before ctx ends. All callers are woken
// together, because work that continued would take the memory that the retries need.
func (g *Guard) awaitLimit(ctx context.Context) bool {
	reached := g.reached.Load()
	for left := g.memory.Headroom(); left >= 0; left = g.memory.Headroom() {
		select {
		case <-time.After(min(max(time.Duration(left/8), minInterval), maxInterval)):
		case <-*reached:
			return true
		case <-ctx.Done():
			return false
		}
	}

	if g.reached.CompareAndSwap(reached, new(make(chan struct{}))) {
		close(*reached)
	}
	return true
}

// Check refuses a step that cannot be cancelled, if the bytes that it will allocate do not fit.
func (g *Guard) Check(bytes int64) error {
	if bytes < negligible || g.memory.Headroom() >= bytes {
		return nil
	}
	g.memory.Collect()
	if g.memory.Headroom() >= bytes {
		return nil
	}
	return new(g.refusal)
}
