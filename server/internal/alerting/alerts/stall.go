package alerts

import (
	"context"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
)

const (
	heartbeatInterval = time.Second
	// maxHeartbeatGap is the longest time between two heartbeats in a process that is running.
	maxHeartbeatGap = 3 * heartbeatInterval
)

// stallDetector measures how long the whole process was stalled, as in a paused virtual machine. It
// has its own goroutine, because a slow evaluation pass is not a stall: data still arrives during
// it.
type stallDetector struct {
	mu      sync.Mutex
	last    time.Time
	stalled time.Duration // since the last take
}

func (p *stallDetector) run(ctx context.Context) error {
	for ; ctx.Err() == nil; backoff.Sleep(ctx, heartbeatInterval) {
		p.mu.Lock()
		p.heartbeat()
		p.mu.Unlock()
	}
	return nil
}

func (p *stallDetector) heartbeat() {
	now := time.Now()
	if !p.last.IsZero() {
		p.stalled += max(now.Sub(p.last)-maxHeartbeatGap, 0)
	}
	p.last = now
}

// take returns the time stalled since the last call. It also does a heartbeat, because its caller
// may wake from the stall before run does.
func (p *stallDetector) take() (stalled time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.heartbeat()
	stalled, p.stalled = p.stalled, 0
	return stalled
}

// skipStall excludes a stall from all timers, since nothing could be observed during it. Each
// evaluation pass calls it first.
func (e *engine) skipStall() {
	stalled := model.Time(e.stalls.take())
	if stalled == 0 {
		return
	}

	for _, d := range e.definitions {
		for _, in := range d.instances {
			if in.lastGoodAt != 0 {
				in.lastGoodAt = min(in.lastGoodAt+stalled, e.now)
			}
			if in.hasRunningTimer() { // the timer is rescheduled when its old deadline fires
				in.Timer.Skip(stalled, e.now)
				in.critical.Skip(stalled, e.now)
			}
		}
	}
}
