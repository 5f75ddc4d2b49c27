package receiver

import (
	"context"

	"banyan/model"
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
	now := x.cfg.Now().UnixMilli()
	forget := x.cfg.Cutoff(receiver.SettingNamed("forget_after").Duration()).UnixMilli()
	x.expire(now)
	x.pruneStreams(now)
	for key, s := range x.series {
		if s.active && s.tail.Through <= now {
			x.setActive(s, false)
			x.noteStale(key, s, false)
		}
		if s.seen < forget && len(removals) < perCommit {
			removals = append(removals, store.Remove{Target: store.ByID(s.key.Context)})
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
	err := x.commit(ctx, receiver, removals)
	if err != nil {
		x.series = nil
	}
	return err
}
