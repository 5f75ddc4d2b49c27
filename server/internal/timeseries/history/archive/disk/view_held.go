package disk

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"
	"time"

	"banyan/devices"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/codec"
)

// heldPage is how many points scanHeld holds in memory at a time.
const heldPage = 16 * BlockRows

// hasCadence reports whether a cadence mode can change the points of this series. For scraped and
// received series, the rules of Prometheus say how long a sample holds.
func (v *View) hasCadence(mode cadence.Mode) bool {
	switch {
	case mode == cadence.Verbatim, v.Expected == nil, !codec.Numeric(v.Typ):
		return false
	case v.Asked.Kind == KindReceived:
		return mode == cadence.Counted
	}
	return v.Asked.Kind != devices.KindScraped && v.Asked.Kind != devices.KindScrapeTarget
}

// mayBeWaiting reports whether cadence.Held can change a point. before is the previous point, or
// zero if that is unknown.
func (v *View) mayBeWaiting(before, p Point) bool {
	if !cadence.IsWait(p) || cadence.IsWait(before) {
		return false
	}
	return before.Time == 0 || cadence.ExpiresByDefault(before, p) || v.Expected(v.Asked) > 0
}

// ApplyCadence applies r.Cadence to a result that Points has filled.
func (v *View) ApplyCadence(ctx context.Context, r Range, now int64, result *Result) error {
	if len(result.Points) == 0 || !v.hasCadence(r.Cadence) {
		return nil
	}
	needed := r.Cadence == cadence.Counted || v.mayBeWaiting(Point{}, result.Points[0])
	for i := 1; i < len(result.Points) && !needed; i++ {
		needed = !result.Points[i].Good() && v.mayBeWaiting(result.Points[i-1], result.Points[i])
	}
	if !needed {
		return nil
	}

	end := cmp.Or(result.Next, r.Until)
	points, err := v.withNeighbours(ctx, result.Points, end)
	if err != nil {
		return err
	}
	q := cadence.Question{
		Mode: r.Cadence, Interval: v.Expected(v.Asked), From: max(r.From, result.SamplesFrom), Until: end, Now: now,
		Transient: v.Asked.Kind == KindReceived,
	}
	q.Usual = v.usualInterval(ctx, &q, points)
	points, result.Holes = q.Apply(points)

	first := codec.FirstFrom(points, r.From)
	last := codec.FirstFrom(points, end)
	if first == last && result.Next != 0 { // a page that is not the last must have a point, so read further
		r.Limit = len(result.Points) + 1
		result.Points, result.Next = nil, 0
		if err := v.Points(ctx, r, result); err != nil {
			return err
		}
		return v.ApplyCadence(ctx, r, now, result)
	}
	result.Points = points[max(0, first-1):last]
	return nil
}

// usualInterval returns the value for cadence.Question.Usual. That takes reading another block, which
// is worthwhile only for a sum of few points.
func (v *View) usualInterval(ctx context.Context, q *cadence.Question, points []Point) int64 {
	dense := points[len(points)-1].Time-points[0].Time < int64(len(points))*time.Minute.Milliseconds()
	if q.Mode != cadence.Counted || q.Interval != cadence.Learn || dense {
		return 0
	}

	var earlier []Point
	_ = v.Scan(ctx, max(1, q.From-cadence.UsualAge), q.From, func(p Point) bool { // an error outside the range must not fail the read
		earlier = append(earlier, p)
		return len(earlier) < cadence.Neighbours
	})
	return cadence.IntervalOf(earlier)
}

// withNeighbours returns the points of a page together with cadence.Neighbours points on each side.
func (v *View) withNeighbours(ctx context.Context, page []Point, end int64) (points []Point, err error) {
	from, err := v.lookBack(ctx, page[0].Time)
	if err != nil {
		return nil, err
	}
	err = v.Scan(ctx, from, page[0].Time, func(p Point) bool {
		points = append(points, p)
		return true
	})
	points = slices.Concat(points[max(0, len(points)-cadence.Neighbours):], page)

	if enough := len(points) + cadence.Neighbours; err == nil && v.Tail().Time >= end {
		err = v.Scan(ctx, end, math.MaxInt64, func(p Point) bool {
			if p.Time >= end {
				points = append(points, p)
			}
			return len(points) < enough
		})
	}
	if errors.Is(err, codec.ErrDamaged) { // the damage is outside the range
		err = nil
	}
	return points, err
}

// lookBack returns a time early enough to have cadence.Neighbours points between it and before, or
// 1 if the series has fewer.
func (v *View) lookBack(ctx context.Context, before int64) (from int64, err error) {
	if n := codec.FirstFrom(v.Buffered, before); n >= cadence.Neighbours {
		return v.Buffered[n-cadence.Neighbours].Time, nil
	}
	from = 1
	if v.ID == 0 {
		return from, nil
	}

	for at, total := before, 0; ; {
		b, err := v.DB.blockBefore(ctx, &v.Series, LevelSamples, at)
		if err != nil || b.Last == 0 {
			return from, err
		}
		if b.Last < before {
			total += b.Count
		}
		if total >= cadence.Neighbours {
			return b.First + 1, nil
		}
		at = b.First
	}
}

// scanHeld is Scan with cadence.Held applied. visit must always return true.
func (v *View) scanHeld(ctx context.Context, from, until, now int64, visit func(Point) bool) error {
	if !v.hasCadence(cadence.Held) {
		return v.Scan(ctx, from, until, visit)
	}

	// Most series have no point that the cadence could change, and need no paging.
	var last Point
	var next int64
	err := v.Scan(ctx, from, until, func(p Point) bool {
		if !p.Good() && v.mayBeWaiting(last, p) {
			next = max(p.Time, from)
			return false
		}
		last = p
		return visit(p)
	})

	for next != 0 && err == nil {
		var page Result
		r := Range{From: next, Until: until, Limit: heldPage, Cadence: cadence.Held}
		if err = v.Points(ctx, r, &page); err == nil {
			err = v.ApplyCadence(ctx, r, now, &page)
		}
		for _, p := range page.Points[codec.FirstFrom(page.Points, last.Time+1):] {
			visit(p)
			last = p
		}
		next = page.Next
	}
	return err
}

// storeHolds applies cadence.Held permanently to the stored points up to a time, before they are
// replaced by rollups. It reloads the series' row into s.
func (tx *Tx) storeHolds(ctx context.Context, s *Series, through int64) error {
	key, err := ParseKey(s.key)
	v := View{Series: *s, DB: tx.DB, Asked: key, Typ: key.Type, Expected: tx.DB.Expected}
	if err != nil || s.rolled >= through || !v.hasCadence(cadence.Held) {
		return err
	}

	// The range must end with a reading, because a mark of silence can be moved up to the next reading.
	var waits, held []Point
	until := int64(math.MaxInt64)
	err = v.Scan(ctx, s.rolled+1, until, func(p Point) bool {
		if cadence.IsWait(p) && p.Time > s.rolled {
			waits = append(waits, p)
		} else if p.Time > through {
			until = p.Time
		}
		return p.Time < until
	})
	if err == nil && len(waits) > 0 {
		err = v.scanHeld(ctx, waits[0].Time, until, time.Now().UnixMilli(), func(p Point) bool {
			if cadence.IsWait(p) && p.Time >= waits[0].Time {
				held = append(held, p)
			}
			return true
		})
	}
	if errors.Is(err, codec.ErrDamaged) || err == nil && slices.Equal(waits, held) {
		return nil
	}

	if err == nil {
		err = tx.exchange(ctx, *s, key.Type, waits, held)
	}
	if err != nil {
		return err
	}
	*s, err = tx.DB.SeriesByID(ctx, s.ID)
	return err
}
