package disk

import (
	"context"
	"math"
)

const (
	// maxLateness is how long before the end of its retention a block may begin, and still stay.
	maxLateness = 6 * Day
	// segmentGrace covers the time from the last sample of a segment to the next of the same series.
	segmentGrace = Hour / 4
)

// Due returns up to which time a level of a series should give way if its retention has ended by a
// time, or 0 if that is not worth it yet. The series of a segment leave it together, so that it need not
// be rewritten.
func (d *DB) Due(ctx context.Context, s *Series, level int, through int64) (due int64, err error) {
	if through == 0 {
		return 0, nil
	}

	ended := through - lengthOf[level] + 1
	err = d.walk(ctx, s, level, 0, math.MaxInt64, func(b *block) error {
		end := b.Last
		if b.in != nil && b.in.Last-end <= Day { // a backfill does not wait for the samples beside it
			end = b.in.Last + segmentGrace
		}

		switch {
		case b.Count == 0, b.lost: // the first is a remnant
			return nil
		case min(end, b.First+maxLateness) > ended:
			if due != 0 && b.in == nil {
				due = through
			}
			return ErrEnough
		case b.in == nil && !s.HasSegments(), b.Last > ended:
			due = through
			return ErrEnough
		}
		due = b.Last + lengthOf[level] - 1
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
