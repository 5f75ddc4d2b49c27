package disk

import (
	"context"
	"math"
)

const (
	// maxLateness is how far past its retention the start of a block may be before the block is split.
	maxLateness = 6 * Day
	// segmentGrace covers the time from the last sample of a segment to the next of the same series.
	segmentGrace = Hour / 4
)

// Due returns the time up to which a level of a series should be evicted, given that its retention
// has ended up to through. It returns 0 if that is not worthwhile yet. The series of a segment
// expire together, so that the segment need not be rewritten.
func (d *DB) Due(ctx context.Context, s *Series, level int, through int64) (due int64, err error) {
	if through == 0 {
		return 0, nil
	}

	ended := through - rowDuration[level] + 1
	err = d.walk(ctx, s, level, 0, math.MaxInt64, func(b *block) error {
		end := b.Last
		if b.seg != nil && b.seg.Last-end <= Day { // a much older backfill does not wait for the rest of its segment
			end = b.seg.Last + segmentGrace
		}

		switch {
		case b.Count == 0, b.lost: // Count is 0 in a remnant; see markRemnant
			return nil
		case min(end, b.First+maxLateness) > ended:
			if due != 0 && b.seg == nil {
				due = through
			}
			return ErrEnough
		case b.seg == nil && !s.HasSegments(), b.Last > ended:
			due = through
			return ErrEnough
		}
		due = b.Last + rowDuration[level] - 1
		return nil
	})
	return due, err
}

// Expire is Shorten for the result of Due. It returns the row of the series afterwards.
func (tx *Tx) Expire(ctx context.Context, series int64, level int, due, through int64) (Series, error) {
	if err := tx.shorten(ctx, series, level, due, through+1); err != nil {
		return Series{}, err
	}
	return tx.DB.SeriesByID(ctx, series)
}
