package archive

import (
	"context"
	"time"

	"banyan/server/internal/timeseries/history/archive/ship"
)

// A node that misses its ticks for longer than longestPause was not running, as in a paused container.
const stallTick, longestPause = 5 * time.Second, time.Minute

// stall is a time in which the process was frozen, in milliseconds.
type stall struct{ from, to int64 }

// watchStalls tells the recorder of each stall until ctx ends. In a cluster, a stall causes a failover,
// whose gaps the next leader records.
func (r *recorder) watchStalls(ctx context.Context) {
	if r.cfg.Role != ship.Single {
		return
	}
	for last := time.Now(); sleep(ctx, stallTick); last = time.Now() {
		if length, now := time.Since(last), r.now(); length > longestPause {
			r.cfg.Log.Warn("the node was frozen, so its history has a gap", "for", length.Round(time.Second))
			r.stalled.Store(&stall{now - length.Milliseconds(), now})
			signal(r.wake)
		}
	}
}

// handleStall ends all recorded series where the node was frozen. Otherwise their last values would
// seem to hold throughout.
func (r *recorder) handleStall() {
	frozen := r.stalled.Swap(nil)
	if frozen == nil {
		return
	}
	r.mu.Lock()
	defer r.mu.Unlock()
	for _, s := range r.endAll(frozen.from, frozen.to, GapStopped) {
		r.repeatAt(s, frozen.to)
	}
}
