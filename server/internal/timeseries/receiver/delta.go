package receiver

import (
	"context"
	"math"
	"slices"
	"time"

	"banyan/server/internal/timeseries/buckets"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/receiver/wire"
)

const (
	// maxIdle is how long a total is repeated while its sender reports only other series, and
	// repeatEvery is the minimum interval between repeats. Both are in milliseconds.
	maxIdle     = int64(time.Hour / time.Millisecond)
	repeatEvery = 500
	// maxCompared bounds the stored samples that are read to check one delta.
	maxCompared = 200
	// readCost is the number of samples that such a read counts as against maxExpandedSamples.
	readCost = 10
)

func isFinite(v float64) bool { return !math.IsNaN(v) && !math.IsInf(v, 0) }

// addDelta adds a delta point to the running totals of its stream, unless the totals already include
// a part of its interval.
func (e *expansion) addDelta(ctx context.Context, st *stream, p *wire.Point) error {
	if p.Start <= 0 || p.Start >= p.Time() {
		p.Start = p.Time() - 1
	}
	if !e.convertDelta(&p.Total) || !e.convertDelta(&p.Sum) {
		return nil
	}
	if isNew, err := e.checkInterval(ctx, st, p); err != nil || !isNew {
		return err
	}

	before, start := st.totals, p.Start
	after, continued := before.plus(p)
	if e.mayLackPoints(st, p) {
		continued = false
		start++ // the last missing point has the same time as this point's start
	}
	if !continued {
		before, after = zeroOf(p), totalsOf(p)
	}
	if !isFinite(after.total) || !isFinite(after.sum) {
		e.batch.Reject(1, "a delta of "+p.Total.Key.Name()+" is not a finite number")
		return nil
	}

	// An increase is only visible between two samples, so a delta after a pause also gets a baseline
	// sample with the previous totals.
	if p.Time()-start > e.hold {
		start = p.Time() - min(e.hold, time.Minute.Milliseconds())
	}
	var baseline []wire.Series
	last := st.written
	if isPause(start-last, p.Time()-start) || st.ended || !continued {
		last = max(start, last+1)
		baseline = e.samplesOf(p, before, last)
	}
	samples := e.samplesOf(p, after, max(p.Time(), last+1)) // repeatIdleTotals may have written a sample at that time
	if !e.reserve(p, slices.Concat(samples, baseline)) {
		return nil
	}

	if baseline != nil {
		e.write(st, baseline)
	}
	e.write(st, samples)
	st.totals = after
	st.counted = p.Time()
	st.point = p
	e.noteDelta(p.Sender, p.Total.Key)
	return nil
}

// isPause reports whether the time before a delta's interval is too long to be jitter. A point
// without a start time has an interval of 1.
func isPause(before, interval int64) bool {
	return before > time.Minute.Milliseconds() || interval > 1 && before > interval/2
}

// convertDelta puts a delta into the unit of its total, or rejects it.
func (e *expansion) convertDelta(sent *wire.Series) bool {
	s := e.series[sent.Key]
	if s == nil {
		return true
	}
	if !s.convert(sent) {
		e.batch.Reject(1, s.inconvertibleReason(sent))
		return false
	}
	sent.Unit = s.unit
	return true
}

// checkInterval reports whether a delta is new: nothing was added to its total since its interval
// began. Otherwise it rejects the delta, unless the delta is a retransmission.
func (e *expansion) checkInterval(ctx context.Context, st *stream, p *wire.Point) (isNew bool, err error) {
	known := st.counted != 0
	if p.Start >= st.written || known && p.Start >= st.counted {
		return true, nil
	}
	if st.counted == p.Time() && st.point.Start == p.Start && st.point.Value() == p.Value() {
		return false, nil
	}

	changed, repeated, err := e.compareStored(ctx, p)
	switch name := p.Total.Key.Name(); {
	case err != nil, repeated:
	case !changed && !known:
		return true, nil
	case p.Time() <= st.written:
		e.batch.Reject(1, "a delta of "+name+" is not later than one that was counted: send deltas in order, and give each sender its own service.instance.id")
	default:
		e.batch.Reject(1, "a delta of "+name+" overlaps one that was counted: give each sender its own service.instance.id")
	}
	return false, err
}

// compareStored reads the stored samples of a delta's total. changed means that the total may have
// changed since the delta's interval began, and repeated that it rose by exactly this delta at the
// end of the interval.
func (e *expansion) compareStored(ctx context.Context, p *wire.Point) (changed, repeated bool, err error) {
	s := e.series[p.Total.Key]
	if s == nil {
		return true, false, nil
	}
	e.sampleCount += readCost

	// If repeatIdleTotals had used a delta's time, the delta was stored a millisecond later, just
	// inside the next interval.
	start := min(p.Start+1, p.Time()-1)
	before, err := e.lastValue(ctx, s, start)
	if err != nil {
		return true, false, err
	}
	result, err := e.cfg.Archive.Read(ctx, s.key, archive.Range{From: start + 1, Until: max(start, s.tail.Time) + 2, Limit: maxCompared})

	unstored := e.touched[p.Total.Key].written > s.tail.Time
	changed = before.Time == 0 || result.Next != 0 || unstored
	for _, stored := range result.Points {
		if v := math.Float64frombits(stored.Bits); stored.Good() && stored.Time > start {
			changed = changed || v != before.Value
			atEnd := stored.Time == p.Time() || stored.Time == p.Time()+1
			repeated = repeated || atEnd && v == before.Value+p.Value()
			before.Value = v
		}
	}
	return changed, repeated, err
}

// plus adds a delta. It reports false if the delta's buckets are incompatible with the totals'.
func (t totals) plus(p *wire.Point) (sum totals, continued bool) {
	sum = totalsOf(p)
	sum.total += t.total
	sum.sum += t.sum

	if p.Form != "" {
		stored := t.steps.Restore(p.Form)
		sent := p.Steps.Restore(p.Form)
		if stored == nil || sent == nil {
			return sum, false
		}
		both, _, _, err := stored.Add(sent)
		if err == nil {
			sum.steps = buckets.Cumulate(both)
		}
		return sum, err == nil
	}

	if !slices.EqualFunc(t.steps, p.Steps, func(a, b buckets.Step) bool { return a.Bound == b.Bound }) {
		return sum, false
	}
	sum.steps = slices.Clone(p.Steps)
	for i := range sum.steps {
		sum.steps[i].Count += t.steps[i].Count
	}
	return sum, true
}

func zeroOf(p *wire.Point) (zero totals) {
	for _, step := range p.Steps {
		zero.steps = append(zero.steps, buckets.Step{Bound: step.Bound})
	}
	return zero
}
