package disk

import (
	"context"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// DropPoints removes the stored points at the given times, which must be in order.
func (tx *Tx) DropPoints(ctx context.Context, key Key, times []int64) error {
	if len(times) == 0 {
		return nil
	}
	clear(tx.DB.cache)
	s, err := tx.DB.FindSeries(ctx, tx, key)
	if err != nil || s.ID == 0 {
		return err
	}
	marks := make([]Point, len(times))
	for i, at := range times {
		marks[i].Time = at
	}
	return tx.exchange(ctx, s, key.Type, marks, nil)
}

// exchange removes the stored points at the times of out, and stores the points of in, replacing any
// at their times. It updates the rollups and the end of the series. Both lists must be in order.
func (tx *Tx) exchange(ctx context.Context, s Series, t model.Type, out, in []Point) error {
	samples := s.samples(t)
	touched := codec.InOrder(slices.Concat(out, in))
	var removed []Point
	err := samples.rewrite(ctx, tx, &s, touched, func(old, here []Point) []Point {
		old = slices.DeleteFunc(old, func(p Point) bool {
			found := len(between(here, p.Time, p.Time+1)) > 0
			if found {
				removed = append(removed, p)
			}
			return found
		})
		return codec.InOrder(append(old, between(in, here[0].Time, here[len(here)-1].Time+1)...))
	})
	if err == nil {
		err = tx.updateRollups(ctx, s, t, between(in, 0, s.rolled+1), between(removed, 0, s.rolled+1))
	}
	if err != nil || touched[len(touched)-1].Time < s.Last {
		return err
	}

	var last Point
	err = samples.Scan(ctx, tx.DB, &s, math.MaxInt64, math.MaxInt64, func(p Point) bool {
		last = p
		return true
	})
	if err != nil {
		return err
	}
	return tx.updateEnds(ctx, "last = ?, open = ?", last.Time, last.Time != 0 && !last.IsGap(), s.ID)
}
