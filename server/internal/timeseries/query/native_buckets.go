package query

import (
	"maps"
	"math"
	"slices"
	"sort"
	"strconv"

	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/labels"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/promql"
)

const noteClassicBounds = "estimated: native histograms are given the buckets of the classic ones that are selected with them; leave out _bucket to query them alone"

// alignBuckets converts native histograms to bucket series, and adds those to some classic ones. All get
// the same bounds at all times, so that they can be summed by le.
func (p *pending) alignBuckets(families []*family, classic []*series) ([]*series, error) {
	bounds, twins := map[string]float64{}, map[string]*series{}
	for _, s := range classic {
		text := s.metric.Get(labels.BucketLabel)
		bound, err := strconv.ParseFloat(text, 64)
		if err == nil && slices.ContainsFunc(s.floats, func(p promql.FPoint) bool { return !value.IsStaleNaN(p.F) }) {
			bounds[text] = bound
			twins[histogramOf(s.metric)] = s
		}
	}
	mixed := slices.ContainsFunc(slices.Collect(maps.Values(bounds)), func(bound float64) bool { return !math.IsInf(bound, 1) })
	if !mixed {
		bounds = p.boundsOf(families)
	}

	all := classic
	for _, f := range families {
		metric := labels.NewBuilder(f.anchor.labels())
		if twin := twins[histogramOf(metric.Labels())]; twin == nil {
			metric.Del(buckets.Label)
		} else if !f.yieldTo(twin) {
			continue
		}

		p.source.series += len(bounds)
		if p.source.series > MaxSeries {
			return nil, errTooManySeries(MaxSeries)
		}
		if err := p.source.reserve(len(bounds) * len(f.samples)); err != nil {
			return nil, err
		}
		p.source.coarsened = p.source.coarsened || mixed
		all = append(all, f.bucketSeries(metric, bounds, p.length > 0 && slices.Contains(counterFunctions, p.function))...)
	}
	return all, nil
}

// histogramOf returns the labels that all buckets of a histogram share.
func histogramOf(bucket labels.Labels) string {
	shared := labels.NewBuilder(bucket).Del(labels.BucketLabel, buckets.Label)
	if bucket.Has(labelNodeID) && bucket.Has(labelKind) { // it has Banyan's labels
		shared.Del(labelPath)
	}
	return shared.Labels().String()
}

// boundsOf returns the bounds of the histograms and those that the selector names, as far as the
// selector's matchers on le allow them.
func (p *pending) boundsOf(families []*family) map[string]float64 {
	numbers := map[float64]string{}
	for _, f := range families {
		for _, sample := range f.samples {
			for _, step := range buckets.Cumulate(sample.H) {
				if numbers[step.Bound] == "" && step.Bound != buckets.Unbucketed {
					numbers[step.Bound] = buckets.FormatBound(step.Bound)
				}
			}
		}
	}

	for _, m := range p.bounds {
		for _, text := range listedNames(m) {
			if bound, err := strconv.ParseFloat(text, 64); err == nil && !math.IsNaN(bound) {
				numbers[bound] = text
			}
		}
	}

	bounds := map[string]float64{}
	for bound, text := range numbers {
		if matchAll(p.bounds, text) {
			bounds[text] = bound
		}
	}
	return bounds
}

// yieldTo marks the samples as stale at whose times a classic bucket of the same histogram has a value,
// and reports whether any other samples are left.
func (f *family) yieldTo(classic *series) (anyLeft bool) {
	for i, sample := range f.samples {
		n := sort.Search(len(classic.floats), func(n int) bool { return classic.floats[n].T > sample.T })
		if n > 0 && !value.IsStaleNaN(classic.floats[n-1].F) {
			f.samples[i].H = staleHistogram
		}
		anyLeft = anyLeft || !isStale(f.samples[i].H)
	}
	return anyLeft
}

// bucketSeries returns a series for each bound.
//
// For a rate, the series accumulate the increases of the whole histogram, because single buckets would
// miss some resets and mistake a change of scale for one. They then all begin at the histogram's count:
// a rate is not extrapolated below zero, so different starting values would shift quantiles.
func (f *family) bucketSeries(metric *labels.Builder, bounds map[string]float64, forRate bool) (all []*series) {
	var numbers []float64
	for text, bound := range bounds {
		numbers = append(numbers, bound)
		all = append(all, &series{metric: metric.Set(labels.BucketLabel, text).Labels(), floats: make([]promql.FPoint, len(f.samples))})
	}

	var before *histogram.FloatHistogram
	counts := make([]float64, len(all))
	for n, sample := range f.samples {
		var steps buckets.Steps
		switch {
		case isStale(sample.H):
			for _, s := range all {
				s.floats[n] = promql.FPoint{T: sample.T, F: staleMarker}
			}
			continue
		case !forRate:
			clear(counts)
			steps = buckets.Cumulate(sample.H)
		case before == nil:
			counts = slices.Repeat([]float64{sample.H.Count}, len(all))
			steps = buckets.Steps{{Bound: math.Inf(1)}}
		default:
			steps = buckets.Increase(before, sample.H)
		}

		before = sample.H
		for i, s := range all {
			counts[i] += steps.At(numbers[i])
			s.floats[n] = promql.FPoint{T: sample.T, F: counts[i]}
		}
	}
	return all
}
