package links

import (
	"context"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/config"
)

// refreshTime is how often what links say of themselves is published where nothing but figures changed.
const refreshTime = 10 * time.Second

// withdrawnTime is how long it is remembered that something was here which may not be shown any more, so that those above are told without a
// comparison. Whoever is away for longer compares.
const withdrawnTime = 20 * time.Second

// Run keeps links until ctx ends.
func (l *Links) Run(ctx context.Context) error {
	inner, cancel := context.WithCancel(ctx)
	defer cancel()
	l.Reconcile(ctx) // before anybody is heard: nobody is to be told that a link is not known
	var work sync.WaitGroup
	work.Go(func() { _ = l.Leaf.Run(inner) })
	work.Go(func() { _ = l.Hub.Run(inner, l.Config.Doors[config.DoorLinks]) })
	work.Go(func() { _ = l.hooks.Run(inner) })
	work.Go(func() { l.Interests.run(inner) })
	ticker := time.NewTicker(refreshTime)
	defer ticker.Stop()
	for waiting, over := []chan struct{}(nil), false; !over; {
		began := time.Now()
		l.Reconcile(ctx)
		for _, done := range waiting {
			close(done)
		}
		waiting, over = l.await(ctx, ticker.C, time.Since(began))
	}
	l.Rehearsed.stop()
	l.hooks.Stopping()
	work.Wait()
	l.Mu.Lock()
	mounts := l.Running
	l.Running = map[model.ContextID]*Mount{}
	l.Mu.Unlock()
	for _, m := range mounts {
		m.cancel()
		<-m.done
	}
	return nil
}

// A pass waits for restAfter times as long as the last one took, at most restMost, unless somebody waits for it: while a thousand probes join each of them
// changes something, and each pass looks at all.
const (
	restAfter = 4
	restMost  = 250 * time.Millisecond
)

// await waits until there is something to reconcile, and says who waits for that; over is that ctx has ended.
func (l *Links) await(ctx context.Context, ticks <-chan time.Time, took time.Duration) (waiting []chan struct{}, over bool) {
	rest := time.NewTimer(min(restMost, restAfter*took))
	defer rest.Stop()
	var wake <-chan struct{}
	for {
		select {
		case <-rest.C:
			wake = l.wake
		case <-wake:
			return nil, false
		case done := <-l.settled:
			return l.whoWaits(done), false
		case <-ticks:
			l.published = 0
			l.Tree.ForgetWithdrawn(model.TimeOf(l.Config.Now().Add(-withdrawnTime)))
			return nil, false
		case <-ctx.Done():
			return nil, true
		}
	}
}

// whoWaits is who waits for the next pass beside the first: it does for all, and for what woke until now.
func (l *Links) whoWaits(first chan struct{}) []chan struct{} {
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

// Settle waits until what is set runs, so that whoever was told of a link finds it.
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
