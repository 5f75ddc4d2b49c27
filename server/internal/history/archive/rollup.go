package archive

import "context"

// denseBelow is the mean distance of samples, in milliseconds, below which rollups are stored at
// once. Those of a sparser series would take about as much space as its samples, so they are
// computed when they are read, and stored only when the samples are deleted.
const denseBelow = 4 * 60_000

// isDense reports whether points, which are in order, are close enough for rollups to pay.
func isDense(s stored, points []Point) bool {
	first, n := points[0].Time, int64(len(points)-1)
	if n < 2 && s.last != 0 && s.last < first {
		first, n = s.last, n+1
	}
	return points[len(points)-1].Time-first < n*denseBelow
}

// rollUp makes the rollups of a series cover its stored samples up to a time. The caller stores
// s.rolled.
func (tx *writing) rollUp(ctx context.Context, s *stored, through int64) error {
	if s.rolled >= min(through, s.last) {
		s.rolled = max(s.rolled, through)
		return nil
	}
	key, err := parseKey(s.key)
	if err != nil || !Numeric(key.Type) {
		return err
	}
	var buckets []Bucket
	var packed []byte
	const query = "SELECT data FROM blocks WHERE series = ? AND level = 0 AND last > ? AND first <= ? ORDER BY first"
	err = eachRow(ctx, tx, query, []any{s.id, s.rolled, through}, []any{&packed}, func() error {
		points, err := samplesOf(key.Type).open(tx.db, packed)
		for _, p := range points {
			// A damaged block is skipped: it must remain possible to delete it.
			if err == nil && p.Time > s.rolled && p.Time <= through {
				buckets = fold(buckets, bucketOf(p, key.Type), Hour)
			}
		}
		return nil
	})
	if err == nil {
		err = rollups.rewrite(ctx, tx, *s, buckets, addAll)
	}
	s.rolled = through
	return err
}
