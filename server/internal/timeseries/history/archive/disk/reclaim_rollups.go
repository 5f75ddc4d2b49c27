package disk

import (
	"context"
	"errors"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// completeFrom returns the first hour of which no sample has expired.
func (s *Series) completeFrom() int64 { return codec.RoundUp(s.Expired+min(s.Expired, 1), Hour) }

// reclaimRollups is Reclaim for a segment of rollups. Those that a deletion has abandoned are not used, so
// they return only if all their samples are still there.
func (tx *Tx) reclaimRollups(ctx context.Context, g *Segment, s *Series, t model.Type) error {
	var usable bool
	const query = "SELECT count(*) FROM superseded WHERE segment = ? AND series = ? AND first = ?"
	if err := tx.QueryRowContext(ctx, query, g.ID, s.ID, outdated).Scan(&usable); err != nil || !usable && g.First < s.completeFrom() {
		return err
	}
	blocks, restored, err := rollups.withheldRows(ctx, tx.DB, g, s)
	if errors.Is(err, codec.ErrDamaged) {
		return nil
	} else if err != nil {
		return err
	}
	if !usable {
		restored = nil
	}

	if _, err := tx.ExecContext(ctx, "DELETE FROM superseded WHERE segment = ? AND series = ? AND first < 0", g.ID, s.ID); err != nil {
		return err
	}
	if err := tx.removeAll(ctx, s.ID, blocks); err != nil {
		return err
	}
	return tx.recomputeRollups(ctx, g, s, t, restored)
}

// RecomputeRollups computes the rollups of a series for the time of a segment again, where it has the samples.
func (tx *Tx) RecomputeRollups(ctx context.Context, g *Segment, series int64) error {
	clear(tx.DB.cache)
	s, err := tx.DB.SeriesByID(ctx, series)
	key, damageErr := s.Key()
	if err != nil || damageErr != nil || !codec.Numeric(key.Type) {
		return err
	}
	return tx.recomputeRollups(ctx, g, &s, key.Type, nil)
}

// recomputeRollups is RecomputeRollups, with restored rollups for the hours that lack samples.
func (tx *Tx) recomputeRollups(ctx context.Context, g *Segment, s *Series, t model.Type, restored []Bucket) error {
	hours := Periods{Step: Hour}
	first, end := hours.Start(g.First), min(hours.End(g.Last), s.rolled+1)
	if first >= end {
		return nil
	}

	var exact []Bucket
	from, lost := min(max(first, s.completeFrom()), end), false
	err := tx.DB.EachPoint(ctx, s, t, from, end, func(p Point) {
		lost = lost || p.Code == codec.GapLost
		exact = rollup.Fold(exact, codec.BucketOf(p, t), Hour)
	})
	if err != nil {
		return err
	}

	return rollups.update(ctx, tx, s, first, end-1, func(rows []Bucket) []Bucket {
		rows = slices.DeleteFunc(rows, func(b Bucket) bool { return b.Time >= first && b.Time < end && b == lostRollup(b.Time) })
		for _, b := range restored {
			rows = withRestored(rows, b)
		}
		if lost { // the samples are in another damaged file
			rows, _ = rollup.Union(rows, exact)
			return rows
		}
		return slices.Replace(rows, codec.FirstFrom(rows, from), codec.FirstFrom(rows, end), exact...)
	})
}

// withRestored adds a rollup from a restored file. One that was stored for its hour meanwhile has either
// all samples of that hour, or only the late ones.
func withRestored(rows []Bucket, b Bucket) []Bucket {
	i := codec.FirstFrom(rows, b.Time)
	if i == len(rows) || rows[i].Time != b.Time {
		return slices.Insert(rows, i, b)
	}
	if late := rows[i]; late.Count < b.Count {
		late.Time = late.ReadTime
		if late.Count > 0 {
			b.Absorb([]Bucket{late}, 0)
		}
		rows[i] = b
	}
	return rows
}
