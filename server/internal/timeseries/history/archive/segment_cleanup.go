package archive

import (
	"context"
	"errors"
	"time"

	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
)

// cleanUpFor is how long the writer rewrites segments before it returns to the buffers.
const cleanUpFor = 30 * time.Second

// maintainSegments does the work on segments that may be due after a compaction.
func (a *Archive) maintainSegments(ctx context.Context) error {
	return a.withSegmentLock(ctx, func(db *disk.DB) error {
		if err := a.rollUpDense(ctx); err != nil {
			return err
		}
		if err := a.joinSegments(ctx); err != nil {
			return err
		}
		return a.deleteFiles(ctx, db)
	})
}

// cleanUpSegments deletes the segments that have no live data. It rewrites those in which over a
// quarter of the data is dead, and those that hold deleted samples. Work that does not fit within
// the given time is left for the next call.
func (a *Archive) cleanUpSegments(ctx context.Context, within time.Duration) error {
	return a.withSegmentLock(ctx, func(db *disk.DB) error {
		if !a.segments.cleanUpDue.Swap(false) {
			return a.deleteFiles(ctx, db)
		}

		all, err := a.listSegments(ctx)
		damaged := db.Damaged()
		began := time.Now()
		unfinished := false
		for i := 0; i < len(all) && err == nil; i++ {
			g := all[i]
			isWasteful := g.Live*4 < g.Total*3 || !damaged[g.ID].IsZero()
			hasJustFailed := time.Since(a.segments.failed[g.ID]) < 24*time.Hour
			if !isWasteful && !g.Scrub || hasJustFailed {
				if g.Partial && g.Level == disk.LevelRollups { // its samples may have returned
					err = a.reclaim(ctx, g)
				}
				continue
			}
			if unfinished = time.Since(began) > within; unfinished {
				break
			}
			if err = a.reclaim(ctx, g); err == nil {
				err = a.rewriteSegments(ctx, &disk.Rewrite{Inputs: all[i : i+1]})
			}
		}
		if unfinished || err != nil {
			a.segments.cleanUpDue.Store(true)
		}
		if err != nil {
			return err
		}
		return a.deleteFiles(ctx, db)
	})
}

// reclaim merges back the samples or rollups that were withheld while a segment was damaged.
func (a *Archive) reclaim(ctx context.Context, g *disk.Segment) error {
	var series []int64
	err := a.withReader(ctx, func(db *disk.DB) (err error) {
		series, err = db.Withheld(ctx, g)
		return err
	})
	if err != nil {
		return err
	}
	return a.inBatches(ctx, len(series), func(ctx context.Context, tx *disk.Tx, i int) error { return tx.Reclaim(ctx, g, series[i]) })
}

// joinSegments merges each run of small segments into one, so that a long read opens fewer files.
// The segment lock is held.
func (a *Archive) joinSegments(ctx context.Context) error {
	all, err := a.listSegments(ctx)
	if err != nil {
		return err
	}

	files := make([]plan.File, len(all))
	damaged := a.opened.Load().Damaged()
	for i, g := range all {
		isSuspect := !damaged[g.ID].IsZero() || !a.segments.failed[g.ID].IsZero()
		files[i] = plan.File{
			Level: g.Level, Shard: disk.Shard(g.Low), Class: g.Class, Retention: retentionOf(g.Class), Last: g.Last, Size: g.Size,
			Apart: g.Partial || g.Scrub || isSuspect,
		}
	}

	for _, run := range plan.Joins(files, a.Budget()) {
		var r disk.Rewrite
		for _, i := range run {
			r.Inputs = append(r.Inputs, all[i])
		}
		if err := a.rewriteSegments(ctx, &r); err != nil {
			return err
		}
	}
	return nil
}

// rewriteSegments replaces segments with one that has only their live data. Segments that are
// damaged, or that changed meanwhile, stay. The segment lock is held.
func (a *Archive) rewriteSegments(ctx context.Context, r *disk.Rewrite) error {
	began := time.Now()
	err := a.withChangeTracking(ctx, func() error {
		if err := a.withReader(ctx, func(db *disk.DB) error { return r.Load(ctx, db) }); err != nil {
			return err
		}

		var f *disk.Draft
		needed, err := r.IsNeeded()
		if err == nil && needed {
			f, err = a.writeDraft(ctx, r.Inputs[0].Level, r.Inputs[0].Class, func(f *disk.Draft) error { return r.Write(ctx, f) })
		}
		if err != nil {
			return err
		}
		a.segments.hasObsoleteFiles.Store(true)
		return a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.Replace(ctx, r, f) })
	})

	switch {
	case errors.Is(err, disk.ErrChanged):
		a.segments.cleanUpDue.Store(true)
	case errors.Is(err, codec.ErrDamaged):
		a.segments.failed[r.Inputs[0].ID] = time.Now()
	case err != nil:
		return err
	}
	if err := a.deleteFiles(ctx, a.opened.Load()); err != nil {
		return err
	}
	return a.throttle(ctx, time.Since(began))
}
