package disk

import (
	"context"
	"errors"
	"math"

	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Outcome is what AddRollups has done with a series.
type Outcome int

// The outcomes.
const (
	Skipped Outcome = iota
	Added
	Overlapping // the first hour has a rollup already, so RollUpTo has to store them
)

// AddRollups adds the hourly rollups of a series to a draft, up to the end of an hour.
//
// If the samples are expiring, it skips a series with marks of silence, for which storeHolds must run
// first. Otherwise it skips a series that lost samples within the last week, since their file may
// still be restored.
func (f *Draft) AddRollups(ctx context.Context, d *DB, series, through int64, expiring bool) (Appendix, Outcome, error) {
	s, err := d.SeriesByID(ctx, series)
	key, damageErr := s.Key()
	if err != nil || damageErr != nil || s.rolled >= through {
		return Appendix{}, Skipped, err
	}

	var buckets []Bucket
	skip := false
	err = d.EachPoint(ctx, &s, key.Type, s.rolled+1, through+1, func(p Point) {
		mayReturn := p.Code == codec.GapLost && p.Time > s.Last-7*Day
		if expiring {
			skip = skip || !p.Good() && cadence.IsWait(p)
		} else {
			skip = skip || mayReturn
		}
		buckets = rollup.Fold(buckets, codec.BucketOf(p, key.Type), Hour)
	})
	if err != nil || skip {
		return Appendix{}, Skipped, err
	}
	newest, err := d.blockBefore(ctx, &s, LevelRollups, math.MaxInt64)
	if err != nil || len(buckets) > 0 && newest.Last >= buckets[0].Time {
		return Appendix{}, Overlapping, err
	}

	a := Appendix{Series: s, before: s.rolled}
	a.bytes = rollups.write(f, s.ID, newest.Last, buckets)
	a.rolled, a.key, a.units = through, "", ""
	return a, Added, nil
}

// RollUpTo extends the rollups of a series, in the table, to cover its samples up to a time.
func (tx *Tx) RollUpTo(ctx context.Context, series, through int64) error {
	clear(tx.DB.cache)
	s, err := tx.DB.SeriesByID(ctx, series)
	key, damageErr := s.Key()
	if err != nil || damageErr != nil {
		return err
	}
	if err := tx.RollUp(ctx, &s, key.Type, through, 0); !errors.Is(err, codec.ErrDamaged) {
		return err
	}
	return nil // the damaged block was removed, so the next attempt gets further
}

// denseEnd returns the end of the last whole hour of a series if it had many samples recently, and
// otherwise 0.
func (d *DB) denseEnd(ctx context.Context, s *Series) (end int64, err error) {
	const lately = Day / 2
	var count int64
	err = d.walk(ctx, s, LevelSamples, s.Last-lately, s.Last+1, func(b *block) error {
		count += int64(b.Count)
		if count < lately/denseBelow {
			return nil
		}
		end = s.Last - s.Last%Hour - 1
		return ErrEnough
	})
	return end, err
}

// EachUnrolled checks the next batch of series after an ID. It visits those that have half a day of
// dense samples without rollups and end at or after since. next is the ID to continue after, or 0
// when all series were checked.
func (d *DB) EachUnrolled(ctx context.Context, after, since int64, visit func(id int64, key Key, through int64)) (next int64, err error) {
	var s Series
	query := d.tables.selectSeries + "series.id > ? ORDER BY series.id LIMIT 1024"
	err = EachRow(ctx, d.SQL, query, []any{after}, s.Columns(), func() error {
		next = s.ID
		if !s.HasSegments() || s.Last < max(since, s.rolled+Day/2) {
			return nil
		}
		key, damageErr := s.Key()
		if damageErr != nil || !codec.Numeric(key.Type) {
			return nil
		}

		end, err := d.denseEnd(ctx, &s)
		if end != 0 {
			visit(s.ID, key, end)
		}
		return err
	})
	return next, err
}

// UnrolledBefore returns how far a series with segments should be rolled up before its samples are
// evicted up to through, or 0 if that is not needed.
func (d *DB) UnrolledBefore(ctx context.Context, s *Series, key Key, through int64) (int64, error) {
	if !s.HasSegments() || s.rolled >= through || !codec.Numeric(key.Type) {
		return 0, nil
	}
	end, err := d.denseEnd(ctx, s)
	return max(end, codec.RoundUp(through+1, Hour)-1), err
}

// Considered notes that the samples of some segments were considered for rollups.
func (tx *Tx) Considered(ctx context.Context, segments []*Segment) error {
	tx.KeepsRows = true
	for _, g := range segments {
		if _, err := tx.ExecContext(ctx, "UPDATE segments SET fresh = 0 WHERE id = ?", g.ID); err != nil {
			return err
		}
	}
	return nil
}
