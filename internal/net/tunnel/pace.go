package tunnel

import (
	"context"
	"slices"
	"sync"
	"time"
)

const (
	minChunk = 2 << 10
	minLanes = 2
	// fairChunk is the size that chunks reach before a lane is added, since a call has over 1 KiB of
	// overhead.
	fairChunk = 8 << 10
	// targetDelay is how long a session lets bytes queue on the links, and so delays alerts and values.
	targetDelay = 70 * time.Millisecond
	// gain is the share by which the window may change in one round trip.
	gain = 0.5
)

// pacer is the congestion control of one direction. It sizes the window, which is the bytes in
// flight. As in LEDBAT (RFC 6817), a call that takes longer than the fastest one is taken to have
// waited in a queue, and the window shrinks so that other traffic takes precedence.
// A lane is one of the calls that can be in flight at once.
type pacer struct {
	mu         sync.Mutex // guards the fields below
	window     float64
	widened    chan struct{} // closed and replaced when a lane is added
	minLatency time.Duration
	recent     []time.Duration // their minimum has less jitter
}

func newPacer() *pacer { return &pacer{window: minLanes * minChunk, widened: make(chan struct{})} }

func (p *pacer) lanes() int { return min(Lanes, max(minLanes, int(p.window/fairChunk))) }

// chunk waits until the window has room for a lane or ctx ends, and returns the size of its next chunk.
func (p *pacer) chunk(ctx context.Context, lane int) int {
	for {
		p.mu.Lock()
		lanes := p.lanes()
		window := p.window
		widened := p.widened
		p.mu.Unlock()
		if lane < lanes || ctx.Err() != nil {
			return int(window) / lanes
		}
		select {
		case <-widened:
		case <-ctx.Done():
		}
	}
}

// observe adapts to the time that a call took. Only a full chunk shows that a larger window is needed.
func (p *pacer) observe(took time.Duration, full bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if len(p.recent) == 0 || took < p.minLatency {
		p.minLatency = took
	}
	p.recent = append(p.recent[max(0, len(p.recent)-1):], took)

	queued := slices.Min(p.recent) - p.minLatency
	before := p.lanes()
	slack := max(-1, float64(targetDelay-queued)/float64(targetDelay))
	if slack > 0 { // the minimum lags, and on a slow link one more step of growth fills the queue
		slack = max(0, float64(targetDelay-(took-p.minLatency))/float64(targetDelay))
	}
	if full || slack < 0 {
		p.window = min(Lanes*MaxChunk, max(minLanes*minChunk, p.window*(1+gain*slack/float64(before))))
	}
	if p.lanes() > before {
		close(p.widened)
		p.widened = make(chan struct{})
	}
}
