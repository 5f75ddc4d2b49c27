package links

import (
	"context"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/config"
)

// refreshTime is how often link statistics are published when nothing else changes.
const refreshTime = 10 * time.Second

// withdrawnTime is how long tombstones of withdrawn contexts are kept, so that consumers can be
// updated without a comparison. A consumer that is away for longer must compare.
const withdrawnTime = 20 * time.Second

// Run runs the links until ctx ends.
func (l *Links) Run(ctx context.Context) error {
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	l.loadExpected(ctx)
	l.sweepClones(ctx)
	if l.Config.Cluster == nil && l.Tree.Horizon() > l.Store.FirstChange() { // the start has lost a mirror, which the next one would not know
		l.trim(ctx)
	}
	l.Reconcile(ctx) // before listening, so that no peer is wrongly told its link is unknown
	var work sync.WaitGroup
	work.Go(func() { _ = l.Leaf.Run(inner) })
	work.Go(func() { _ = l.Hub.Run(inner, l.Config.Doors[config.DoorLinks]) })
	work.Go(func() { _ = l.hooks.Run(inner) })
	work.Go(func() { l.Interests.run(inner) })
	work.Go(func() { l.renewals.run(inner) })
	work.Go(func() { l.withdrawals.run(inner) })
	ticker := time.NewTicker(refreshTime)
	defer ticker.Stop()
	for waiting, stopped := []chan struct{}(nil), false; !stopped; {
		began := time.Now()
		l.Reconcile(ctx)
		for _, done := range waiting {
			close(done)
		}
		waiting, stopped = l.awaitChange(ctx, ticker.C, time.Since(began))
	}
	l.Rehearsed.stop()
	l.hooks.Stopping()
	work.Wait()
	l.mu.Lock()
	mounts := l.Running
	l.Running = map[model.ContextID]*Mount{}
	l.mu.Unlock()
	for _, m := range mounts {
		m.store.Confirm(m.mirror.Place().Heard, true) // the hub has stopped using the mirror
		m.cancel()
		<-m.done
	}
	return nil
}

// Between reconciles the loop pauses for pauseFactor times the last one's duration, up to maxPause,
// unless Settle is waiting. When a thousand nodes join, each one changes something, and each
// reconcile visits them all.
const (
	pauseFactor = 4
	maxPause    = 250 * time.Millisecond
)

// awaitChange waits until a reconcile is needed, and returns the Settle calls waiting for it.
// stopped means that ctx has ended.
func (l *Links) awaitChange(ctx context.Context, ticks <-chan time.Time, took time.Duration) (waiting []chan struct{}, stopped bool) {
	pause := time.NewTimer(min(maxPause, pauseFactor*took))
	defer pause.Stop()
	var wake <-chan struct{}
	for {
		select {
		case <-pause.C:
			wake = l.wake
		case <-wake:
			return nil, false
		case done := <-l.settled:
			return l.drainWaiters(done), false
		case <-ticks:
			l.published = 0
			l.Tree.ForgetWithdrawn(model.TimeOf(l.Config.Now().Add(-withdrawnTime)))
			return nil, false
		case <-ctx.Done():
			return nil, true
		}
	}
}

// drainWaiters collects all waiting Settle calls and pending wake-ups, since one reconcile serves
// them all.
func (l *Links) drainWaiters(first chan struct{}) []chan struct{} {
	waiting := []chan struct{}{first}
	for {
		select {
		case <-l.wake:
		case done := <-l.settled:
			waiting = append(waiting, done)
		default:
			return waiting
		}
	}
}

// Settle waits until the current settings are in effect, so that a caller finds a link it has just
// created.
func (l *Links) Settle(ctx context.Context) {
	done := make(chan struct{})
	select {
	case l.settled <- done:
	case <-ctx.Done():
		return
	}
	select {
	case <-done:
	case <-ctx.Done():
	}
}
