package disk

import (
	"context"
	"slices"

	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Reach sets in result how far back each level of the series goes, and returns the stored times.
func (v *View) Reach(ctx context.Context, now int64, result *Result) (r reach, err error) {
	if v.Expired == 0 {
		return r, nil
	}
	if !codec.Numeric(v.Typ) {
		result.SamplesFrom = v.Expired + 1
		result.HoursFrom = v.Expired + 1
		result.KeptFrom = v.Expired + 1
		return r, nil
	}
	// Rounding to whole periods lets a reader continue with the finer level where the coarser one ends.
	roundUp := func(at, step, latest int64) int64 {
		if rounded := codec.RoundUp(at, step); rounded <= latest {
			return rounded
		}
		return min(at, latest)
	}
	r, err = ReachOf(ctx, v.DB.SQL, v.Series)
	complete := max(v.Expired+1, r.KeptFrom)
	result.SamplesFrom = roundUp(complete, Hour, max(now, complete))
	result.HoursFrom = roundUp(r.HoursFrom, Day, result.SamplesFrom)
	result.KeptFrom = r.KeptFrom
	return r, err
}

// Buckets sets the rollups of a range in result. It uses stored rollups as far as they go, and
// computes the rest from samples.
func (v *View) Buckets(ctx context.Context, r Range, now int64, result *Result) error {
	stored, err := v.Reach(ctx, now, result)
	if err != nil {
		return err
	}

	// Where the finer levels have expired, the step must be a multiple of the level that is left.
	p := Periods{Step: r.Step, Zone: r.Zone}
	if expired := v.Expired > 0 && v.Expired >= p.Start(r.From); expired && stored.HoursFrom > max(r.From, codec.RoundUp(stored.KeptFrom, Hour)) {
		p.Step = codec.RoundUp(p.Step, Day)
	} else if expired || p.Step >= Hour {
		p.Step = codec.RoundUp(p.Step, Hour)
	}
	c := p.Collect(r.From, r.Until)
	var rest int64
	if c.Step >= Hour && v.rolled > 0 {
		if rest, err = v.collectRollups(ctx, c, stored); err != nil {
			return err
		}
	}

	samples := *v
	if v.Last < rest {
		samples.ID = 0 // only the buffer needs to be read
	}
	scan := samples.Scan
	if r.Cadence != cadence.Verbatim {
		scan = func(ctx context.Context, from, until int64, visit func(Point) bool) error {
			return samples.scanHeld(ctx, from, until, now, visit)
		}
	}
	err = v.collectPoints(ctx, scan, c, rest, c.Until)
	result.Buckets, result.Step = c.Finish(now), c.Step
	return err
}

// scanner is View.Scan, or a function like it.
type scanner func(ctx context.Context, from, until int64, visit func(Point) bool) error

// collectPoints adds the points in [from, until) to c.
func (v *View) collectPoints(ctx context.Context, scan scanner, c *rollup.Collector, from, until int64) error {
	each, end := continueLost(from, func(p Point) {
		if p.Time < until {
			b := codec.BucketOf(v.Conversion.Point(p), v.Typ)
			c.Add(&b)
		}
	})
	defer end()
	return scan(ctx, min(max(from, c.From), until), until, func(p Point) bool {
		each(p)
		return true
	})
}

// collectRollups adds the stored rollups to c, and returns the time from which samples must be read.
func (v *View) collectRollups(ctx context.Context, c *rollup.Collector, stored reach) (rest int64, err error) {
	// Stored rollups lack the late points in the buffer, and may be lost. From there on, read the
	// samples instead if they exist.
	first, err := v.DB.lostFrom(ctx, &v.Series, LevelRollups, c.From, c.Until)
	if err != nil {
		return 0, err
	}
	if len(v.Buffered) > 0 {
		first = min(first, v.Buffered[0].Time)
	}

	rest = min(v.rolled+1, max(first-first%Hour, codec.RoundUp(v.Expired+min(v.Expired, 1), Hour), stored.HoursFrom))
	// Earlier buffered points are folded into the rollups as estimates.
	late := slices.DeleteFunc(slices.Clone(v.Buffered[:codec.FirstFrom(v.Buffered, rest)]), func(p Point) bool { return p.Time == v.Last })
	v.Conversion.Points(late)
	addLate := func(before int64) {
		for ; len(late) > 0 && late[0].Time < before; late = late[1:] {
			b := codec.BucketOf(late[0], v.Typ)
			b.Estimated = true
			c.Add(&b)
		}
	}

	for _, l := range stored.Parts(rest) {
		for from, done := max(0, c.From-c.From%l.Step), int64(0); from >= 0 && err == nil; {
			// The scan stops at a rollup that has to be split, if its samples can be read instead.
			exact := int64(-1)
			err = l.Scan(ctx, v.DB, &v.Series, from, min(c.Until, l.Until), func(b Bucket) bool {
				if b.Time < done {
					return true
				}
				addLate(b.Time)
				if b.Time > v.Expired && (c.Straddles(&b) || v.Conversion.mixes(&b)) {
					exact = b.Time
					return false
				}
				v.Conversion.Bucket(&b)
				if n := codec.FirstFrom(late, min(b.Time+l.Step, l.Until)); n > 0 {
					b.Absorb(codec.BucketsOf(late[:n], v.Typ), 0)
					late = late[n:]
				}
				c.Add(&b)
				return true
			})
			from = exact
			if exact >= 0 && err == nil {
				from, done = exact+l.Step, exact+l.Step
				late = late[codec.FirstFrom(late, min(done, l.Until)):]
				err = v.collectPoints(ctx, v.Scan, c, exact, min(done, l.Until))
			}
		}
	}
	addLate(rest)
	return rest, err
}
