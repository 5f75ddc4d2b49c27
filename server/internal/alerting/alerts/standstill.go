package alerts

import (
	"context"
	"sync"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
)

const (
	beatEvery = time.Second
	// maxBeatGap is the longest time between two beats in a process that is running.
	maxBeatGap = 3 * beatEvery
)

// pulse measures how long the whole process stood still, as a paused virtual machine does. It beats
// apart from the engine, since a slow pass is no standstill: time goes on for the devices.
type pulse struct {
	mu    sync.Mutex
	last  time.Time
	stood time.Duration // since the last take
}

func (p *pulse) run(ctx context.Context) error {
	for ; ctx.Err() == nil; backoff.Sleep(ctx, beatEvery) {
		p.mu.Lock()
		p.beat()
		p.mu.Unlock()
	}
	return nil
}

func (p *pulse) beat() {
	now := time.Now()
	if !p.last.IsZero() {
		p.stood += max(now.Sub(p.last)-maxBeatGap, 0)
	}
	p.last = now
}

// take returns the time of standstill since the last call. It beats too, as it may be the first to wake.
func (p *pulse) take() (stood time.Duration) {
	p.mu.Lock()
	defer p.mu.Unlock()
	p.beat()
	stood, p.stood = p.stood, 0
	return stood
}

// skipStandstill keeps a standstill out of all timers: nothing could be observed meanwhile. Each pass
// begins with it.
func (e *engine) skipStandstill() {
	stood := model.Time(e.pulse.take())
	if stood == 0 {
		return
	}

	for _, d := range e.definitions {
		for _, in := range d.instances {
			if in.heard != 0 {
				in.heard = min(in.heard+stood, e.now)
			}
			if in.timing() { // its old deadline finds the new one
				in.Timer.Skip(stood, e.now)
				in.critical.Skip(stood, e.now)
			}
		}
	}
}
