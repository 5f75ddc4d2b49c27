package receiver

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/store"
	"banyan/tree"
)

// sweep marks the series stale whose last sample is no longer valid, and removes some of those that
// have been silent for forget_after.
func (x *index) sweep(ctx context.Context, receiver *tree.Context) error {
	x.mu.Lock()
	defer x.mu.Unlock()
	if err := x.prepare(ctx, receiver); err != nil {
		return err
	}
	var live tree.Batch
	var removals []store.Change
	var forgotten []archive.Key
	now := x.cfg.Now().UnixMilli()
	// Series are forgotten in batches, since each removal makes queries list the removed series again.
	after := receiver.SettingNamed("forget_after").Duration()
	forget := x.cfg.Cutoff(after).Truncate(min(after/100, time.Hour)).UnixMilli()
	x.expire(now)
	x.pruneStreams(now)
	for key, s := range x.series {
		if s.active && s.tail.Through <= now {
			x.setActive(s, false)
			x.noteStale(key, s, false)
		}
		if s.seen < forget && len(removals) < perCommit {
			removals = append(removals, store.Remove{Target: store.ByID(s.key.Context)})
			forgotten = append(forgotten, s.key)
			x.setActive(s, false)
			x.unregister(key)
			delete(x.series, key)
		} else if s.latest.Quality != model.QualityStale && !s.isAbsent() && s.tail.Through <= now {
			s.latest.Quality = model.QualityStale
			live.Add(s.slot, s.latest)
		}
	}

	x.publish(receiver, &live)
	if len(removals) == 0 {
		if err := x.endTargets(ctx, receiver, now, receiver.SettingNamed("stale_after").Duration().Milliseconds()); err != nil {
			return err
		}
		return x.storeLeftOut(ctx, receiver, now)
	}
	if err := x.cfg.Archive.Release(ctx, forgotten); err != nil { // a full disk must not keep series in memory
		x.cfg.Log.Warn("cannot compact the history of silent series", "receiver", receiver.Path, "error", err)
	}
	err := x.commit(ctx, receiver, removals)
	if err != nil {
		x.series = nil
	}
	return err
}
