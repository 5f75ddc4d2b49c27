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
	tree              *tree.Tree
	changes, overlays uint64 // as of the last check

	mu   sync.Mutex // guards beat
	beat chan struct{}
}

// pulseInterval is the minimum interval between checks.
const pulseInterval = 5 * time.Millisecond

func newPulse(t *tree.Tree) *Pulse { return &Pulse{tree: t, beat: make(chan struct{})} }

// Next returns a channel that is closed at the next change of contexts or staleness.
func (p *Pulse) Next() <-chan struct{} {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.beat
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
	rest := time.NewTimer(0)
	defer rest.Stop()
	for {
		p.look()
		rest.Reset(pulseInterval)
		select {
		case <-rest.C:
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

// look wakes the waiters if anything changed since the last check.
func (p *Pulse) look() {
	changes, overlays := p.tree.ChangeHead(), p.tree.OverlayGeneration()
	if changes == p.changes && overlays == p.overlays {
		return
	}
	p.changes, p.overlays = changes, overlays
	p.Kick()
}

// Kick wakes all waiters.
func (p *Pulse) Kick() {
	p.mu.Lock()
	defer p.mu.Unlock()
	close(p.beat)
	p.beat = make(chan struct{})
}
