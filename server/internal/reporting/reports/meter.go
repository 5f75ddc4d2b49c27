package reports

import (
	"context"
	"math"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/reporting/reports/tally"
	"banyan/server/internal/timeseries/history/archive"
)

// A meter needs readings around its period, to interpolate at the ends and to learn what is
// plausible. It gets those of nearDays on each side, and of farDays more if there are too few.
const nearDays, farDays, enoughReadings = 7, 400, 6

// usageFeed is a replayer that computes consumption.
type usageFeed interface {
	replayer
	Gap(at time.Time)
	Usage() []tally.Usage
}

// meter returns a meter's consumption in each step. Each part of the period is counted by the declaration
// that held then.
func (r *run) meter(ctx context.Context, s *series, eras []metering, changes []tally.Change) ([]tally.Usage, error) {
	usage := make([]tally.Usage, len(r.steps))
	for _, how := range eras {
		first := slices.IndexFunc(r.steps, func(step tally.Period) bool { return how.cut(step).Length() > 0 })
		var steps []tally.Period
		for i := first; i < len(r.steps) && how.cut(r.steps[i]).Length() > 0; i++ {
			steps = append(steps, how.cut(r.steps[i]))
		}

		parts, err := r.meterDuring(ctx, s, how, steps, changes)
		if err != nil {
			return nil, err
		}
		for i, part := range parts {
			part.Doubts |= how.doubts
			if u := &usage[first+i]; u.Length == 0 {
				*u = part
			} else {
				u.Add(part)
			}
		}
	}
	return usage, nil
}

// meterDuring returns the consumption in some steps, for which one declaration holds.
func (r *run) meterDuring(ctx context.Context, s *series, how metering, steps []tally.Period, changes []tally.Change) ([]tally.Usage, error) {
	counter := &tally.Meter{Declaration: how.Declaration, Steps: steps, Changes: changes}
	var feed usageFeed = meterFeed{counter, s.Type}
	if how.Type.IsFlow() {
		s.summed = how.Type == tally.IntervalEnd || how.Type == tally.IntervalStart
		feed = &flowFeed{Flow: &tally.Flow{Declaration: how.Declaration, Steps: steps}, typ: s.Type, scale: how.scale, sums: s.summed}
	} else if how.Type != tally.Daily {
		counter.Rollover = r.rollover
	}

	ranges := r.rangesOf(how)
	if err := r.readMeter(ctx, s, feed, ranges); err != nil {
		return nil, err
	}
	if counter.Len() >= tally.MaxReadings {
		return nil, model.Errorf(model.KindExhausted, "%s falls too often to be a counter: set its meter_type, leave it out, or select a shorter period", s.address())
	}

	usage := feed.Usage()
	if err := r.markFrozen(ctx, s, counter, ranges, usage); err != nil {
		return nil, err
	}
	return usage, r.markUnseen(ctx, s, counter, usage)
}

// meterRanges are the time ranges of history that a meter reads, in milliseconds.
type meterRanges struct {
	farBefore, nearBefore, period, nearAfter, farAfter [2]int64
}

// rangesOf returns the part of the period for which a declaration holds, and the time around it.
func (r *run) rangesOf(how metering) meterRanges {
	// Round to whole hours, so that rollups adjoin the samples. The extra hour on each side has the
	// samples next to the period's ends.
	period := how.cut(r.period)
	from := roundUp(period.From.UnixMilli(), archive.Hour) - archive.Hour
	until := roundUp(period.Until.UnixMilli(), archive.Hour) + archive.Hour
	before := from - from%archive.Day - nearDays*archive.Day
	after := roundUp(until, archive.Day) + nearDays*archive.Day

	// Readings from the time of another declaration mean something else.
	within := func(from, until, step int64) [2]int64 {
		until = min(until, r.cfg.Now().UnixMilli()+1)
		if end := how.until.Std().UnixMilli(); how.until != 0 {
			until = min(until, end-end%step)
		}
		return [2]int64{max(from, roundUp(how.from.Std().UnixMilli(), step)), until}
	}
	return meterRanges{
		farBefore: within(before-farDays*archive.Day, before, archive.Day), nearBefore: within(before, from, archive.Hour),
		period:    [2]int64{from, until},
		nearAfter: within(until, after, archive.Hour), farAfter: within(after, after+farDays*archive.Day, archive.Day),
	}
}

// readMeter replays the period and the time around it.
func (r *run) readMeter(ctx context.Context, s *series, m usageFeed, ranges meterRanges) error {
	if err := r.feedSurroundings(ctx, s, m, ranges.nearBefore, ranges.farBefore); err != nil {
		return err
	}
	from, until := ranges.period[0], ranges.period[1]
	end, err := r.replay(ctx, s, from, min(until, r.cfg.Now().UnixMilli()+1), m)
	if err == nil && end == until {
		err = r.feedSurroundings(ctx, s, m, ranges.nearAfter, ranges.farAfter)
	}
	m.Gap(time.UnixMilli(end))
	return err
}

// feedSurroundings gives a meter the rollups of the time range near, next to its period. If those
// have too few readings, it adds the rollups of far.
func (r *run) feedSurroundings(ctx context.Context, s *series, m replayer, near, far [2]int64) error {
	parts, err := r.readRollups(ctx, s, near[0], near[1], archive.Hour)
	var count int64
	for _, part := range parts {
		for _, b := range part.buckets {
			count += min(b.Count, 2)
		}
	}
	if err == nil && count < enoughReadings && !s.unanswered {
		var more []rollups
		more, err = r.readRollups(ctx, s, far[0], far[1], archive.Day)
		if far[0] < near[0] {
			parts, more = more, parts
		}
		parts = slices.Concat(parts, more)
	}
	for i := 0; i < len(parts) && err == nil; i++ {
		err = m.rollups(parts[i])
	}
	return err
}

// meterFeed is a replayer that gives readings to a meter.
type meterFeed struct {
	*tally.Meter
	typ model.Type
}

func (m meterFeed) point(p archive.Point, _ int64) error {
	if p.Good() {
		m.Reading(time.UnixMilli(p.Time), p.Number(m.typ))
	} else {
		m.Gap(time.UnixMilli(p.Time))
	}
	return nil
}

func (m meterFeed) rollups(part rollups) error {
	meterBuckets(m.Meter, part.buckets)
	return nil
}

func meterBuckets(m *tally.Meter, buckets []archive.Bucket) {
	for i := range buckets {
		b := &buckets[i]
		if b.Count > 0 {
			meterBucket(m, b)
		}
		if !b.Holds {
			m.Gap(time.UnixMilli(b.LastTime))
		}
	}
}

// meterBucket adds the first and last reading of a rollup. In an estimated rollup, only the last
// reading is reliable.
func meterBucket(m *tally.Meter, b *archive.Bucket) {
	first := time.UnixMilli(b.FirstTime)
	last := time.UnixMilli(b.ReadTime)
	if !b.Estimated {
		m.Reading(first, b.First)
	}
	if m.Type != tally.Net {
		meterFalls(m, b)
	}
	if b.Estimated && !b.Holds {
		m.Rough(last, b.Last)
	} else {
		m.Reading(last, b.Last)
	}
}

// meterFalls adds the highest and then the lowest reading of a rollup, as they would occur in a
// reset. It marks the meter as doubtful if at most one reset does not explain the rollup's increase.
func meterFalls(m *tally.Meter, b *archive.Bucket) {
	first := time.UnixMilli(b.FirstTime)
	last := time.UnixMilli(b.ReadTime)
	third := last.Sub(first) / 3
	if b.Max > b.Last && (b.Max > b.First || b.Estimated) {
		m.Rough(first.Add(third), b.Max)
	}
	if b.Min < b.First && b.Min < b.Last {
		m.Rough(last.Add(-third), b.Min)
	}
	near := func(amount float64) bool {
		return math.Abs(b.Increase-amount) <= 1e-9*max(math.Abs(b.Max), math.Abs(b.Min))
	}
	if oneReset := b.Max - b.First + b.Last; !near(b.Last-b.First) && (b.Max == b.Last || !near(oneReset)) {
		m.Doubt()
	}
}
