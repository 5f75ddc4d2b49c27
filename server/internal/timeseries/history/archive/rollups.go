package archive

import (
	"cmp"
	"context"
	"math"
	"slices"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// rollUpAfter is how much time the new segments must cover before their rollups are stored. That
// happens about once a day, since a segment holds up to storeWithin of samples.
const rollUpAfter = Day + storeWithin

// pendingRollup is a series whose rollups must be extended up to through, the end of an hour.
type pendingRollup struct{ id, through, class int64 }

func (a *Archive) pendingRollupOf(id int64, key Key, through int64) pendingRollup {
	return pendingRollup{id, through, classOf(key, a.settings.Load().RuleOf(key).RollupRetention)}
}

// rollUpDense stores the rollups of the series with many samples, if that is due. The segment lock
// is held.
func (a *Archive) rollUpDense(ctx context.Context) error {
	all, err := a.listSegments(ctx)
	fresh := slices.DeleteFunc(all, func(g *disk.Segment) bool { return !g.Fresh })
	since := int64(math.MaxInt64)
	for _, g := range fresh {
		since = min(since, g.First)
	}
	if err != nil || len(fresh) == 0 || fresh[len(fresh)-1].Last-since < rollUpAfter {
		return err
	}

	var list []pendingRollup
	for after := int64(-1); after != 0 && err == nil; {
		err = a.withReader(ctx, func(db *disk.DB) (err error) {
			after, err = db.EachUnrolled(ctx, after, since, func(id int64, key Key, through int64) {
				list = append(list, a.pendingRollupOf(id, key, through))
			})
			return err
		})
	}
	if err == nil {
		err = a.rollUp(ctx, list, false)
	}
	if err != nil {
		return err
	}
	return a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error { return tx.Considered(ctx, fresh) })
}

// rollUp stores rollups in segments where it can. This only saves writes, since samples are rolled
// up anyway when they are deleted. expiring says that they are about to be. The segment lock is held.
func (a *Archive) rollUp(ctx context.Context, list []pendingRollup, expiring bool) error {
	slices.SortFunc(list, func(a, b pendingRollup) int { return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.id, b.id)) })
	for len(list) > 0 {
		first := list[0]
		n := slices.IndexFunc(list, func(u pendingRollup) bool { return u.class != first.class || disk.Shard(u.id) != disk.Shard(first.id) })
		if n < 0 {
			n = len(list)
		}

		var rest []pendingRollup
		var err error
		switch {
		case n >= a.segments.minSeries:
			err = a.withChangeTracking(ctx, func() (err error) {
				rest, err = a.writeRollups(ctx, list[:n], expiring)
				return err
			})
		case !expiring:
			rest = list[:n]
		}
		if err == nil {
			err = a.inBatches(ctx, len(rest), func(ctx context.Context, tx *disk.Tx, i int) error {
				return tx.RollUpTo(ctx, rest[i].id, rest[i].through)
			})
		}
		if err != nil {
			return err
		}
		list = list[n:]
	}
	return nil
}

// writeRollups writes one segment of rollups. It returns the series whose new rollups overlap some
// in the table, and so must be merged there.
func (a *Archive) writeRollups(ctx context.Context, list []pendingRollup, expiring bool) (rest []pendingRollup, err error) {
	var appendices []disk.Appendix
	f, err := a.writeDraft(ctx, disk.LevelRollups, list[0].class, func(f *disk.Draft) error {
		return a.inSnapshots(ctx, len(list), func(db *disk.DB, i int) error {
			appendix, outcome, err := f.AddRollups(ctx, db, list[i].id, list[i].through, expiring)
			switch outcome {
			case disk.Added:
				appendices = append(appendices, appendix)
			case disk.Overlapping:
				rest = append(rest, list[i])
			}
			return err
		})
	})
	if err != nil {
		return nil, err
	}

	return rest, a.transact(ctx, func(ctx context.Context, tx *disk.Tx) error {
		return tx.Append(ctx, f, appendices, func(int) bool { return true }, func(int) error { return nil })
	})
}

// inBatches calls change for count items, in transactions that are short enough not to delay
// flushes. It does not apply the budget.
func (a *Archive) inBatches(ctx context.Context, count int, change func(ctx context.Context, tx *disk.Tx, i int) error) error {
	for i := 0; i < count; {
		err := a.transact(ctx, func(ctx context.Context, tx *disk.Tx) (err error) {
			for end := min(count, i+rowsAtOnce); i < end && tx.Blocks < batchBlocks && err == nil; i++ {
				err = change(ctx, tx, i)
			}
			return err
		})
		if err != nil {
			return err
		}
		a.copyLongLog(ctx)
	}
	return nil
}
