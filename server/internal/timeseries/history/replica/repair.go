package replica

import (
	"context"
	"time"

	"banyan/server/internal/timeseries/history/archive/ship"
)

const (
	// repairEvery is the least time between two repairs, since a bad disk can make them endless.
	repairEvery = 10 * time.Minute
	// steadyLag is how far a member may be behind, in milliseconds, and still count as having everything.
	steadyLag = 30_000
)

// repairFrom starts to replace this member's damaged files from another, if that has none and lacks nothing.
func (x *exchange) repairFrom(ctx context.Context, key string, r *reply) {
	behind, lacksEarlier := r.Offer.Runs.Behind(x.replica.Runs())
	isWhole := r.Damage == "" && behind <= steadyLag && !lacksEarlier
	if !isWhole || len(x.archive.FileProblems().Damaged) == 0 || !x.sweeping.TryLock() {
		return
	}
	if time.Since(x.repaired) < repairEvery {
		x.sweeping.Unlock()
		return
	}

	x.repaired = time.Now()
	x.work.Go(func() {
		defer x.sweeping.Unlock()
		err := x.archive.Repair(ctx, func(sweep *ship.Sweep, stored func(*ship.Page)) error { return x.fetch(ctx, key, sweep, stored) })
		if err != nil && ctx.Err() == nil {
			x.log.Warn("damaged files of history could not be replaced from another member", "error", err)
		}
	})
}
