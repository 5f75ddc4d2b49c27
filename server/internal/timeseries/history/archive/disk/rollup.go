package disk

import (
	"context"
	"database/sql"
	"errors"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

var (
	rollups = level[Bucket]{LevelRollups, 21 * Day, codec.EncodeRollupBlock, DecodeRollupBlock, codec.RollupTimesSize, lostRollup}
	days    = level[Bucket]{LevelDays, 64 * Day, codec.EncodeRollupBlock, DecodeRollupBlock, codec.RollupTimesSize, lostRollup}
)

const (
	// A series whose samples are on average less than denseBelow milliseconds apart is dense, and its
	// rollups are stored whenever a block is full. The rollups of a sparser series would take about as
	// much space as its samples, so reads compute them until the samples are deleted.
	denseBelow = 4 * 60_000
	// maxRollUpBlocks bounds the work of a merge that finds many samples without rollups.
	maxRollUpBlocks = 2048
	// maxUnrolled is how many samples may lack stored rollups. A higher value slows reads, which must
	// roll them up, and a lower one rewrites more pages.
	maxUnrolled = 4 * BlockRows
	// tailRows is how many new rollups collect in a block of their own before they join the older ones.
	tailRows = 24
)

func lostRollup(at int64) Bucket { return Bucket{Time: at, Begin: at, LastTime: at, Gap: true} }

func fillsDenseBlock(points []Point) bool {
	n := len(points)
	return n >= BlockRows && points[n-1].Time-points[0].Time < int64(n)*denseBelow
}

// leavesRollupsBehind reports whether dense points that begin a new block bring the samples without
// rollups to about maxUnrolled. Such blocks may never fill (see appendLimit), so fillsDenseBlock
// alone would never trigger their rollups.
func leavesRollupsBehind(s *Series, points []Point) bool {
	if appendLimit(len(points)) == BlockRows || points[0].Time <= s.Last {
		return false
	}

	last := points[len(points)-1].Time
	distance := (last - s.Last) / int64(len(points))
	return distance < denseBelow && last-s.rolled >= maxUnrolled*distance
}

// reach is a row of the table "reach". Before HoursFrom a series has only daily rollups, and before
// KeptFrom those were deleted too.
type reach struct{ HoursFrom, KeptFrom int64 }

// ReachOf returns how far back the rollups of a series go.
func ReachOf(ctx context.Context, q querier, s Series) (r reach, err error) {
	if s.Expired == 0 {
		return r, nil
	}
	err = q.QueryRowContext(context.WithoutCancel(ctx), "SELECT hours_from, kept_from FROM reach WHERE series = ?", s.ID).Scan(&r.HoursFrom, &r.KeptFrom)
	if errors.Is(err, sql.ErrNoRows) {
		err = nil
	}
	return r, err
}

// rollupSpan is one level of rollups, with its step and the time range that it covers.
type rollupSpan struct {
	level[Bucket]
	Step, from, Until int64
}

// Parts returns the levels of rollups that cover the time before until, the oldest first.
func (r reach) Parts(until int64) []rollupSpan {
	if r.HoursFrom == 0 {
		return []rollupSpan{{rollups, Hour, 0, until}}
	}
	return []rollupSpan{{days, Day, 0, r.HoursFrom}, {rollups, Hour, r.HoursFrom, until}}
}

// EachPoint visits the stored points in [from, until). It skips a damaged block, because deleting
// such a block must remain possible.
func (d *DB) EachPoint(ctx context.Context, s *Series, t model.Type, from, until int64, visit func(Point)) error {
	samples, decoder := s.samples(t), d.takeDecoder()
	defer d.returnDecoder(decoder)
	v, all := &View{Series: *s, Typ: t}, &Range{Until: math.MaxInt64}
	samples.decode = func(data []byte) ([]Point, error) { return decoder.decode(data, v, all, nil) }

	each, end := continueLost(from, visit)
	defer end()
	return d.walk(ctx, s, LevelSamples, from+1, until, func(b *block) error {
		if b.Last < from && !b.lost {
			return nil
		}
		points, err := samples.rows(d, b)
		if errors.Is(err, codec.ErrDamaged) {
			return nil
		}
		for _, p := range between(points, 0, until) {
			each(p)
		}
		return err
	})
}

// RollUp extends the rollups of a series to cover its samples up to through. If limit is not 0, it
// stops after about that many blocks.
func (tx *Tx) RollUp(ctx context.Context, s *Series, t model.Type, through int64, limit int) error {
	if s.rolled >= through || !codec.Numeric(t) {
		return nil
	}
	if limit > 0 {
		err := tx.DB.walk(ctx, s, LevelSamples, s.rolled+1, through, func(b *block) error {
			limit--
			if limit >= -1 {
				return nil
			}
			through = min(through, b.Last)
			return ErrEnough
		})
		if err != nil {
			return err
		}
	}

	var buckets []Bucket
	err := tx.DB.EachPoint(ctx, s, t, s.rolled+1, through+1, func(p Point) { buckets = rollup.Fold(buckets, codec.BucketOf(p, t), Hour) })
	if err == nil && len(buckets) > 0 {
		err = tx.appendRollups(ctx, s, buckets)
	}
	if err != nil {
		return err
	}
	s.rolled = through
	return tx.updateEnds(ctx, "rolled = ?", through, s.ID)
}

// appendRollups stores the rollups of the samples after s.rolled. A full block holds three weeks,
// and is too large to rewrite for each hour. So the last block is kept short, and is merged into
// the one before once it has tailRows.
func (tx *Tx) appendRollups(ctx context.Context, s *Series, buckets []Bucket) error {
	newest, err := tx.DB.blockBefore(ctx, s, LevelRollups, math.MaxInt64)
	if err != nil {
		return err
	}
	from := buckets[0].Time
	merging := newest.seg == nil && newest.Count >= tailRows
	if merging {
		from = min(from, newest.First-1)
	}

	var tail []Bucket
	err = rollups.update(ctx, tx, s, from, codec.EndOfTime, func(old []Bucket) []Bucket {
		// Stored rollups after s.rolled were made by an older release, and are replaced.
		all := append(rollup.Fold(old[:codec.FirstFrom(old, s.rolled+1)], buckets[0], Hour), buckets[1:]...)
		if merging {
			tail = all[len(all)-1:] // its hour is not over yet
		}
		return all[:len(all)-len(tail)]
	})
	if err != nil {
		return err
	}
	return rollups.put(ctx, tx, s.ID, tail)
}

// updateRollups brings the rollups up to date after points were added to the samples or removed
// from them. Both lists are in order.
func (tx *Tx) updateRollups(ctx context.Context, s Series, t model.Type, added, removed []Point) error {
	if len(added)+len(removed) == 0 || !codec.Numeric(t) {
		return nil
	}
	r, err := ReachOf(ctx, tx, s)
	changed := codec.InOrder(slices.Concat(added, removed))
	for _, l := range r.Parts(s.rolled + 1) {
		// Changes that are far apart are handled separately, to avoid reading the samples between them.
		for run := between(changed, l.from, l.Until); len(run) > 0 && err == nil; {
			n := 1
			for n < len(run) && run[n].Time-run[n-1].Time < 6*l.Step {
				n++
			}
			span, periods := l, Periods{Step: l.Step}
			span.from = periods.Start(run[0].Time)
			span.Until = min(periods.End(run[n-1].Time), l.Until)
			err = tx.updateRollupSpan(ctx, s, t, span, r.KeptFrom, between(added, span.from, span.Until), between(removed, span.from, span.Until))
			run = run[n:]
		}
	}
	return err
}

// between returns the rows in [from, until).
func between[T codec.Row](rows []T, from, until int64) []T {
	return rows[codec.FirstFrom(rows, from):codec.FirstFrom(rows, max(from, until))]
}

// updateRollupSpan recomputes the changed periods of a span from their samples. A rollup that has
// lost some of its samples cannot be recomputed, and absorbs the change instead.
func (tx *Tx) updateRollupSpan(ctx context.Context, s Series, t model.Type, l rollupSpan, keptFrom int64, added, removed []Point) error {
	var before, after []Bucket // rollups of the stored samples before and after the change
	toAdd, toRemove := added, removed
	lost := false
	err := tx.DB.EachPoint(ctx, &s, t, l.from, l.Until, func(p Point) {
		lost = lost || p.Code == codec.GapLost
		for ; len(toRemove) > 0 && toRemove[0].Time <= p.Time; toRemove = toRemove[1:] {
			before = rollup.Fold(before, codec.BucketOf(toRemove[0], t), l.Step)
		}
		after = rollup.Fold(after, codec.BucketOf(p, t), l.Step)
		if len(toAdd) > 0 && toAdd[0].Time == p.Time {
			toAdd = toAdd[1:]
		} else {
			before = rollup.Fold(before, codec.BucketOf(p, t), l.Step)
		}
	})
	if err == nil && lost { // so that these periods are computed again when their samples return
		err = tx.withhold(ctx, &s, LevelSamples, l.from, l.Until, withheld)
	}
	if err != nil {
		return err
	}

	for _, p := range toRemove {
		before = rollup.Fold(before, codec.BucketOf(p, t), l.Step)
	}
	return l.update(ctx, tx, &s, l.from, l.Until-1, func(rows []Bucket) []Bucket {
		for start := l.from; start < l.Until; start += l.Step {
			end := start + l.Step
			late := between(added, start, end)
			gone := between(removed, start, end)
			if len(late)+len(gone) == 0 {
				continue
			}
			i := codec.FirstFrom(rows, start)
			old := between(rows, start, end)
			exact := between(after, start, end)
			incomplete := start <= s.Expired || lost
			if incomplete && len(old) > 0 && !coversSamePoints(&old[0], between(before, start, end)) {
				var replaced int64
				for _, p := range gone {
					if !p.Usable() { // a corrected sample is in the sum already
						replaced = p.Time
					}
				}
				old[0].Absorb(codec.BucketsOf(late, t), replaced)
				continue
			}
			if start < keptFrom && start <= s.Expired && len(exact) > 0 {
				exact[0].Estimated = true // there may have been other samples
			}
			rows = slices.Replace(rows, i, i+len(old), exact...)
		}
		return rows
	})
}

// coversSamePoints reports whether a stored rollup summarizes exactly the same points as the bucket
// in list, which has at most one element.
func coversSamePoints(b *Bucket, list []Bucket) bool {
	if len(list) == 0 || b.Estimated {
		return false
	}
	other := &list[0]
	sameSpan := b.Begin == other.Begin && b.LastTime == other.LastTime && b.Held == other.Held
	return sameSpan && b.Count == other.Count && b.Gap == other.Gap
}

// DecodeRollupBlock reads a stored block of either encoding.
func DecodeRollupBlock(data []byte) ([]Bucket, error) {
	if len(data) > 0 && data[0] == codec.RollupsMark {
		return codec.DecodeRollups(data, BlockRows)
	}
	buckets, err := codec.DecodeBuckets(data, BlockRows)
	for i := range buckets {
		buckets[i].Estimate()
	}
	return buckets, err
}
