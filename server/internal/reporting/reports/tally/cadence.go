package tally

import (
	"cmp"
	"time"
)

// cadence describes the usual spacing and size of the readings of a Flow.
type cadence struct {
	interval time.Duration // declared, or else the median
	periodic bool          // readings are due at that interval, rather than sent on change
	near     time.Duration // how far from a boundary a reading may be to stand for it
	rise     float64       // the 90th percentile of the rises from one reading to the next
}

// learnCadence estimates the cadence from the runs in memory.
func (f *Flow) learnCadence() cadence {
	var spacings []time.Duration
	var rises []float64
	note := func(spacing time.Duration, rise float64) {
		spacings = append(spacings, spacing)
		if rise > 0 {
			rises = append(rises, rise)
		}
	}

	for i := range f.runs {
		r := &f.runs[i]
		if i > 0 {
			previous := f.runs[i-1].Last
			note(r.First.At.Sub(previous.At), r.First.Value-previous.Value)
		}
		if n := r.Count - 1; n > 0 {
			note(r.span().Length()/time.Duration(n), r.Increase/float64(n))
		}
	}

	r := cadence{interval: cmp.Or(f.Interval, percentile(spacings, 50), time.Millisecond), rise: percentile(rises, 90)}
	onTime := 0
	for _, spacing := range spacings {
		if (spacing - r.interval).Abs() <= r.interval/4 {
			onTime++
		}
	}
	r.periodic = f.Interval != 0 || 2*onTime > len(spacings)
	if f.Type != Power { // power can be divided at any time, so it needs no snapping
		r.near = min(nearness(f.Steps), r.interval/2)
	}
	return r
}

// missing returns how many readings are missing from a time that has a number of intervals. It is
// negative if there are too many. Rounding allows for jitter, and for days and months of any length.
func (r *cadence) missing(period Period, intervals int64) int64 {
	return int64((period.Length()+r.interval/2)/r.interval) - intervals
}
