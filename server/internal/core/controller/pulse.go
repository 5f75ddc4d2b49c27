package controller

import (
	"context"
	"sync"
	"time"

	"banyan/tree"
)

// Pulse notifies waiters when contexts or staleness markers change. One tree reader serves them
// all, so that a stream watching three variables is not woken by every unrelated sample.
type Pulse struct {
	tree                         *tree.Tree
	changes, stalenessGeneration uint64 // as of the last check

	mu      sync.Mutex // guards beat
	changed chan struct{}
}

// pulseInterval is the minimum interval between checks.
const pulseInterval = 5 * time.Millisecond

func newPulse(t *tree.Tree) *Pulse { return &Pulse{tree: t, changed: make(chan struct{})} }

// Next returns a channel that is closed at the next change of contexts or staleness.
func (p *Pulse) Next() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.changed
}

// Until waits until holds returns true, and reports whether it did before ctx ended.
func (p *Pulse) Until(ctx context.Context, holds func() bool) bool {
	for {
		changed := p.Next()
		if holds() {
			return true
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return false
		}
	}
}

// Run watches the tree until ctx ends.
func (p *Pulse) Run(ctx context.Context) error {
	reader := p.tree.NewReader()
	defer reader.Close()
	changed := reader.StructureOnly()
	throttle := time.NewTimer(0)
	defer throttle.Stop()
	for {
		p.check()
		throttle.Reset(pulseInterval)
		select {
		case <-throttle.C:
		case <-ctx.Done():
			return nil
		}
		select {
		case <-changed:
		case <-ctx.Done():
			return nil
		}
	}
}

// check wakes the waiters if anything changed since the last check.
func (p *Pulse) check() {
	changes := p.tree.ChangeHead()
	stalenessGeneration := p.tree.OverlayGeneration()
	if changes == p.changes && stalenessGeneration == p.stalenessGeneration {
		return
	}
	p.changes, p.stalenessGeneration = changes, stalenessGeneration
	p.Kick()
}

// Kick wakes all waiters.
func (p *Pulse) Kick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.changed)
	p.changed = make(chan struct{})
}
