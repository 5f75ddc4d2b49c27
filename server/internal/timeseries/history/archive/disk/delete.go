package disk

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// DeleteRange replaces the points and rollups of a series in [from, until) with a gap. It returns
// the number of samples deleted, and the gap, whose time is 0 if there was nothing to delete.
func (tx *Tx) DeleteRange(ctx context.Context, key Key, from, until int64) (deleted int, gap Point, err error) {
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil || s.ID == 0 {
		return 0, gap, err
	}
	r, err := ReachOf(ctx, tx, s)
	if err != nil {
		return 0, gap, err
	}

	oldest, _, err := tx.DB.blockFrom(ctx, &s, LevelSamples, 0)
	if err != nil {
		return 0, gap, err
	}
	first := oldest.First
	// Count the samples. Before the time complete, some have expired, so the rollups are counted instead.
	found := false
	complete := codec.RoundUp(s.Expired+min(s.Expired, 1), Hour)
	var parts []rollupSpan
	if codec.Numeric(key.Type) {
		parts = r.Parts(s.rolled + 1)
	} else {
		complete = 0
	}

	err = tx.DB.EachPoint(ctx, &s, key.Type, from, until, func(p Point) {
		found = found || p.Code != codec.GapDeleted
		countedInRollup := p.Time < complete && p.Time <= s.rolled
		if !p.IsGap() && !countedInRollup {
			deleted++
		}
	})
	for i := 0; i < len(parts) && err == nil; i++ {
		l := parts[i]
		err = l.replace(ctx, tx, &s, from-from%l.Step, min(until, l.Until)-1, func(rows []Bucket) []Bucket {
			for _, b := range rows {
				first = min(first, b.Begin)
				hasValue := b.Count > 0 || b.Holds
				overlaps := b.LastTime >= from && b.Begin < until
				if b.Time < complete && hasValue && overlaps {
					deleted, found = deleted+int(b.Count), true
				}
			}
			return rows
		})
	}
	if err != nil || !found {
		return 0, gap, err
	}

	gap = Point{Time: max(from, first), Code: codec.GapDeleted}
	if err := tx.deletePoints(ctx, s, key.Type, gap, until); err != nil {
		return 0, gap, err
	}
	for i := 0; i < len(parts) && err == nil; i++ {
		err = tx.deleteRollups(ctx, s, key.Type, parts[i], gap, until)
	}
	if err == nil {
		err = tx.forgetCorrections(ctx, &s, from, until)
	}
	if err == nil {
		err = tx.Scrub(ctx, &s, from, until)
	}
	if err == nil {
		err = tx.Revise(ctx, key, gap.Time, until, true)
	}
	return deleted, gap, err
}

// deletePoints replaces the points in [gap.Time, until) with the gap.
func (tx *Tx) deletePoints(ctx context.Context, s Series, t model.Type, gap Point, until int64) error {
	var inner []block
	err := tx.DB.walk(ctx, &s, LevelSamples, gap.Time, until, func(b *block) error {
		if b.First >= gap.Time && b.Last < until {
			inner = append(inner, *b)
		}
		return nil
	})
	if err != nil {
		return err
	}
	if err := tx.removeAll(ctx, s.ID, inner); err != nil {
		return err
	}

	err = s.samples(t).replace(ctx, tx, &s, gap.Time, until-1, func(points []Point) []Point {
		return slices.Replace(points, codec.FirstFrom(points, gap.Time), codec.FirstFrom(points, until), gap)
	})
	if err == nil && s.Last < until {
		err = tx.updateEnds(ctx, "last = ?, open = 0", gap.Time, s.ID)
	}
	return err
}

// deleteRollups updates the rollups of one level after deletePoints.
func (tx *Tx) deleteRollups(ctx context.Context, s Series, t model.Type, l rollupSpan, gap Point, until int64) error {
	periods := Periods{Step: l.Step}
	if gap.Time >= l.Until || until <= l.from {
		return nil
	}
	from := periods.Start(max(gap.Time, l.from))
	end := min(periods.End(until-1), l.Until)
	var left []Bucket // rollups of the points that remain in those periods
	if err := tx.DB.EachPoint(ctx, &s, t, from, end, func(p Point) { left = rollup.Fold(left, codec.BucketOf(p, t), l.Step) }); err != nil {
		return err
	}

	// Where samples have expired, the stored rollups cannot be recomputed, and are edited instead.
	return l.replace(ctx, tx, &s, from, end-1, func(rows []Bucket) []Bucket {
		for _, b := range between(rows, from, min(end, s.Expired+1)) {
			switch {
			case b.Begin >= gap.Time && b.LastTime < until: // wholly deleted
				continue
			case b.LastTime < gap.Time:
				gapBucket := codec.BucketOf(gap, t)
				b.Add(&gapBucket)
			case b.Begin < until || b.Time <= gap.Time:
				b.Erase(gap.Time, until)
			}
			i := codec.FirstFrom(left, b.Time)
			left = slices.Replace(left, i, i+len(between(left, b.Time, b.Time+1)), b)
		}
		return slices.Replace(rows, codec.FirstFrom(rows, from), codec.FirstFrom(rows, end), left...)
	})
}
