package archive

import (
	"context"
	"time"

	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/plan"
)

// maxEvicted bounds the blocks that one transaction deletes for the budget.
const maxEvicted = 2048

// excess is the eviction work that remains after a transaction.
type excess struct {
	exhausted bool            // the budget is exceeded, and nothing more can be deleted
	pending   bool            // the budget is exceeded, and more has to be deleted
	segments  []*disk.Segment // the next segments to evict, which takes several transactions
}

// evict deletes the oldest blocks of the table until history takes at most target bytes, and then
// shrinks the file if it is too large. Segments that must go are only returned, for enforceBudget.
func (a *Archive) evict(ctx context.Context, tx *disk.Tx, target int64) (left excess, err error) {
	for evicted := 0; ; {
		u, err := tx.DB.Usage(ctx)
		if err != nil || u.Size <= target {
			return left, err
		}
		if tx.DB.SegmentBytes() > 0 {
			// The journal reuses its free pages within the hour, and releasing them would move others.
			u.Used = min(u.Size, u.Used+target/32)
		}
		if left.pending = u.Used > target && evicted >= maxEvicted; left.pending || u.Used <= target {
			// Each step of the statement returns one page to the file system.
			return left, disk.EachRow(ctx, tx, "PRAGMA incremental_vacuum", nil, nil, func() error { return nil })
		}
		if err := u.Age(ctx, tx.DB, a.now()); err != nil {
			return left, err
		}
		level := plan.Next(target, u.Levels)
		if level < 0 {
			return excess{exhausted: true}, nil
		}

		oldest, err := tx.DB.Oldest(ctx, level)
		if err != nil || len(oldest.Segments) > 0 {
			// Evicting segments changes a row of every series, so free more than is needed. Stop at that
			// amount, so that the next round may choose another level.
			return excess{pending: true, segments: leadingSegments(oldest.Segments, (u.Used-target)/2+target/64)}, err
		}

		tx.KeepsRows = false
		blocks, err := disk.OldestBlocks(ctx, tx, min(u.Used-target, target/128), level)
		for i := 0; i < len(blocks) && err == nil; i++ {
			a.noteBreach(blocks[i])
			err = tx.Shorten(ctx, blocks[i].Series, level, blocks[i].Through)
		}
		evicted += len(blocks)
		if err != nil || len(blocks) == 0 {
			return left, err
		}
	}
}

// leadingSegments returns the longest prefix of segments that fits in bytes, but at least one segment.
func leadingSegments(segments []*disk.Segment, bytes int64) []*disk.Segment {
	for i, g := range segments {
		bytes -= g.Size
		if bytes < 0 && i > 0 {
			return segments[:i]
		}
	}
	return segments
}

func (a *Archive) currentExcess() excess {
	a.budgetState.mu.Lock()
	defer a.budgetState.mu.Unlock()
	return a.budgetState.excess
}

// enforceBudget does the eviction work that transactions have left, for up to cleanUpFor.
func (a *Archive) enforceBudget(ctx context.Context) error {
	// An empty write runs evict, which updates the excess.
	measure := func() error {
		return a.withDisk(ctx, true, func() error {
			return a.write(ctx, a.db, func(_ context.Context, tx *disk.Tx) error {
				tx.KeepsRows = true
				return nil
			})
		})
	}

	for began := time.Now(); a.currentExcess().pending && time.Since(began) < cleanUpFor; {
		err := a.withSegmentLock(ctx, func(*disk.DB) error {
			if err := measure(); err != nil { // the segments may have been replaced since
				return err
			}
			return a.evictSegments(ctx, a.currentExcess().segments)
		})
		if err == nil {
			err = measure()
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// evictSegments evicts the data of all series in some segments of one level, and deletes those
// segments. The segment lock is held.
func (a *Archive) evictSegments(ctx context.Context, segments []*disk.Segment) error {
	byShard := map[int64][]*disk.Segment{}
	for _, g := range segments {
		byShard[disk.Shard(g.Low)] = append(byShard[disk.Shard(g.Low)], g)
	}

	for _, inputs := range byShard {
		blocks, pending, err := a.contentOf(ctx, inputs)
		if err != nil {
			return err
		}
		_ = a.rollUp(ctx, pending, true) // without space for a segment, the rollups go into the table

		err = a.inBatches(ctx, len(blocks), func(ctx context.Context, tx *disk.Tx, i int) error {
			a.noteBreach(blocks[i])
			return tx.Shorten(ctx, blocks[i].Series, blocks[i].Level, blocks[i].Through)
		})
		for i := 0; i < len(inputs) && err == nil; i++ {
			err = a.rewriteSegments(ctx, &disk.Rewrite{Inputs: inputs[i : i+1], Evicted: true})
		}
		if err != nil {
			return err
		}
	}
	return nil
}

// contentOf returns the last block that each series has in some segments, and the series whose
// rollups do not cover that block yet.
func (a *Archive) contentOf(ctx context.Context, segments []*disk.Segment) (blocks []disk.OldBlock, list []pendingRollup, err error) {
	r := disk.Rewrite{Inputs: segments, Evicted: true}
	err = a.withReader(ctx, func(db *disk.DB) error {
		if err := r.Load(ctx, db); err != nil {
			return err
		}
		return r.EachOldBlock(func(s *disk.Series, b disk.OldBlock) error {
			blocks = append(blocks, b)
			key, err := s.Key()
			if err != nil || b.Level != disk.LevelSamples {
				return nil // Shorten drops a series with a damaged key
			}
			through, err := db.UnrolledBefore(ctx, s, key, b.Through)
			if through != 0 {
				list = append(list, a.pendingRollupOf(s.ID, key, through))
			}
			return err
		})
	})
	return blocks, list, err
}
