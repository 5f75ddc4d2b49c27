package query

import (
	"cmp"
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/promql"
)

const (
	rollupsPerPage = 9000
	// rollupCost is how many samples take as much memory as what is made from one rollup.
	rollupCost = 4
)

var counterFunctions = []string{"rate", "irate", "increase"}

// run is a sequence of synthetic samples that stands for those of a rollup. They are evenly spread. The
// first and the last have their real values, and those between have the value that gives the function
// its true result.
type run struct {
	from, until, count  int64
	first, middle, last float64
	linear              bool // the values between go evenly from first to last
}

func (r *run) sample(i int64) promql.FPoint {
	switch i {
	case r.count - 1:
		return promql.FPoint{T: r.until, F: r.last}
	case 0:
		return promql.FPoint{T: r.from, F: r.first}
	}
	p := promql.FPoint{T: r.from + (r.until-r.from)*i/(r.count-1), F: r.middle}
	if r.linear {
		p.F = r.first + (r.last-r.first)*float64(i)/float64(r.count-1)
	}
	return p
}

// fitsRollups reports whether rollups have enough information for the function around a selector.
func (w *window) fitsRollups() bool {
	return w.length == 0 || !slices.Contains([]string{"quantile_over_time", "stddev_over_time", "stdvar_over_time", "mad_over_time", "changes", "resets"}, w.function)
}

// addRollups replaces the expired samples of a window with rollups.
func (r *reader) addRollups(ctx context.Context, at model.Address, w window, s *series, silent *bool) error {
	until := min(w.until, s.state.SamplesFrom)
	keptFrom := max(w.from, s.state.KeptFrom)
	if !w.fitsRollups() {
		keptFrom = until
	}
	if keptFrom > w.from {
		s.gaps = append(s.gaps, gap{reasonDeleted, w.from, min(keptFrom, until)})
	}

	var all []archive.Bucket
	for from := keptFrom; from < until; {
		step, end := int64(archive.Hour), until
		if from < s.state.HoursFrom {
			step, end = archive.Day, min(until, s.state.HoursFrom)
		}
		end = min(end, from-from%step+rollupsPerPage*step)
		pages, err := r.fetch(ctx, &history.Request{Addresses: []model.Address{at}, From: []int64{from}, Until: end, Step: step, Limit: 1, Silent: *silent})
		if err != nil {
			return err
		}
		page := &pages[0]
		*silent = *silent || page.Failure == history.TimedOut
		if page.Failure != "" && !page.Copied {
			s.add(page, w)
			return nil
		} else if page.Failure != "" {
			s.failure = page.Failure
		}
		if w.sums() {
			s.sameTime = cmp.Or(s.sameTime, page.SameTime)
		}
		for _, b := range page.Buckets {
			if n := len(all); n == 0 || b.Begin > all[n-1].LastTime { // each page begins with the rollup before it
				all = append(all, b)
			}
		}
		if err := r.hold(s, rollupCost*len(page.Buckets)); err != nil {
			return err
		}
		from = end
	}
	s.useRollups(all, w)
	if len(all) > 0 {
		s.gaps = append(s.gaps, gap{reasonRollups, max(keptFrom, all[0].Time), until})
	}
	return nil
}

func (s *series) useRollups(buckets []archive.Bucket, w window) {
	if len(buckets) == 0 {
		return
	}
	for last := buckets[len(buckets)-1].LastTime; len(s.floats) > 0 && s.floats[0].T <= last; {
		s.floats = s.floats[1:]
	}
	if w.length == 0 {
		s.floats = append(heldValues(buckets, w.function), s.floats...)
	} else {
		s.runs = runsOf(buckets, w)
	}
}

// heldValues converts rollups to samples for an instant selector. The value between the first and the last
// sample of a rollup is its time-weighted mean, or its extreme if a subquery looks for that.
func heldValues(buckets []archive.Bucket, function string) (points []promql.FPoint) {
	add := func(at int64, v float64) {
		if n := len(points); n == 0 || at > points[n-1].T {
			points = append(points, promql.FPoint{T: at, F: v})
		}
	}
	var before archive.Bucket
	for _, b := range buckets {
		if b.Count == 0 || b.Begin < b.FirstTime {
			add(b.Begin, staleMarker)
		}
		if b.Count > 1 && b.FirstTime < b.ReadTime {
			add(b.FirstTime, b.First)
		}
		if b.Count > 2 && b.FirstTime+1 < b.ReadTime && !slices.Contains(counterFunctions, function) { // a mean can look like a reset
			add(b.FirstTime+1, extremeOr(&b, function, innerMean(&before, &b)))
		}
		if b.Count > 0 {
			add(b.ReadTime, b.Last)
		}
		if !b.Holds {
			add(max(b.LastTime, b.ReadTime+1), staleMarker)
		}
		before = b
	}
	return points
}

// innerMean returns the time-weighted mean between the first and the last sample of a rollup. It
// subtracts from Area the value that held before the first sample, and that after the last.
func innerMean(before, b *archive.Bucket) float64 {
	mean := b.Mean()
	inner := b.ReadTime - b.FirstTime
	head := int64(0)
	if before.Holds {
		head = b.FirstTime - b.Time
	}
	if tail := b.Held - inner - head; !b.Gap && tail >= 0 {
		mean = (b.Area - before.Last*float64(head) - b.Last*float64(tail)) / float64(inner)
	}
	return min(max(mean, b.Min), b.Max)
}

func extremeOr(b *archive.Bucket, function string, fallback float64) float64 {
	switch function {
	case "min_over_time":
		return b.Min
	case "max_over_time":
		return b.Max
	}
	return fallback
}

// runsOf converts rollups to runs for a range selector.
func runsOf(buckets []archive.Bucket, w window) (runs []run) {
	counted := slices.Contains([]string{"sum_over_time", "avg_over_time", "count_over_time"}, w.function)
	counter := slices.Contains(counterFunctions, w.function)
	linear := counter || slices.Contains([]string{"delta", "idelta", "deriv", "predict_linear"}, w.function)
	var later *archive.Bucket
	for i := len(buckets) - 1; i >= 0; i-- {
		b := &buckets[i]
		overlapsLater := later != nil && b.ReadTime >= later.FirstTime
		if b.Count < 1 || b.ReadTime < b.FirstTime || overlapsLater {
			continue
		}
		span := b.ReadTime - b.FirstTime
		r := run{from: b.FirstTime, until: b.ReadTime, count: min(b.Count, span+1), first: b.First, last: b.Last, linear: linear}
		r.middle = extremeOr(b, w.function, (b.Sum-b.First-b.Last)/float64(b.Count-2))
		if !counted { // a few samples in each window are enough
			r.count = min(r.count, 3+4*span/w.length)
		}
		if counter {
			// Remove resets, going backwards, so that the last value is true and the real samples continue it.
			if later != nil {
				r.last = runs[len(runs)-1].first - archive.Rise(b.Last, later.First)
			}
			r.first = r.last - b.Increase
		}
		runs = append(runs, r)
		later = b
	}
	slices.Reverse(runs)
	return runs
}
