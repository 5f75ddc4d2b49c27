package archive

import (
	"cmp"
	"context"
	"math"
	"slices"

	"banyan/server/internal/timeseries/history/archive/disk"
)

// rollUpAfter is the time that new segments cover when their rollups are stored. That is about once a
// day, since a segment has up to storeWithin of samples.
const rollUpAfter = Day + storeWithin

// unrolled is a series whose rollups are to cover its samples up to the end of an hour.
type unrolled struct{ id, through, class int64 }

func (a *Archive) unrolledOf(id int64, key Key, through int64) unrolled {
	return unrolled{id, through, classOf(key, a.settings.Load().RuleOf(key).RollupRetention)}
}

// rollUpDense stores the rollups of the series with many samples, if that is due. It is in turn.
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

	var list []unrolled
	for after := int64(-1); after != 0 && err == nil; {
		err = a.withReader(ctx, func(db *disk.DB) (err error) {
			after, err = db.EachUnrolled(ctx, after, since, func(id int64, key Key, through int64) {
				list = append(list, a.unrolledOf(id, key, through))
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

// rollUp stores rollups in segments where it can. It only saves writes: samples that give way are rolled
// up in any case. expiring says that they are about to. It is in turn.
func (a *Archive) rollUp(ctx context.Context, list []unrolled, expiring bool) error {
	slices.SortFunc(list, func(a, b unrolled) int { return cmp.Or(cmp.Compare(a.class, b.class), cmp.Compare(a.id, b.id)) })
	for len(list) > 0 {
		first := list[0]
		n := slices.IndexFunc(list, func(u unrolled) bool { return u.class != first.class || disk.Shard(u.id) != disk.Shard(first.id) })
		if n < 0 {
			n = len(list)
		}

		var rest []unrolled
		var err error
		switch {
		case n >= a.filing.minSeries:
			err = a.watch(ctx, func() (err error) {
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

// writeRollups writes one segment, and returns the series whose rollups have to join some in the table.
func (a *Archive) writeRollups(ctx context.Context, list []unrolled, expiring bool) (rest []unrolled, err error) {
	var appendices []disk.Appendix
	f, err := a.draft(ctx, disk.LevelRollups, list[0].class, func(f *disk.Draft) error {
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

// inBatches changes some series in as few transactions as the flushes can wait for. It does not apply the budget.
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
