package buckets

import (
	"math"
	"slices"
	"sync"

	"github.com/prometheus/prometheus/model/histogram"
)

const (
	// MinScale and MaxScale are those of Prometheus. At scale n, each power of two has 2^n buckets.
	MinScale, MaxScale = histogram.ExponentialSchemaMin, histogram.ExponentialSchemaMax
	// maxExponent keeps all bounds normal floating-point numbers. 2^maxExponent is a bucket bound at
	// every scale.
	maxExponent = 1008
	// MaxBound is the highest bound of a bucket.
	MaxBound = 0x1p1008
)

// octave holds the bounds from 1 to just below 2 at MaxScale. They come from Prometheus's table,
// because they appear in labels, and the result of math.Exp2 differs between processors.
var octave = sync.OnceValue(func() (bounds []float64) {
	const n = 1 << MaxScale
	h := histogram.FloatHistogram{Schema: MaxScale, PositiveSpans: []histogram.Span{{Length: n}}, PositiveBuckets: make([]float64, n)}
	for it := h.PositiveBucketIterator(); it.Next(); {
		bounds = append(bounds, it.At().Upper)
	}
	return bounds
})

func upperBound(index int64, scale int32) float64 {
	index <<= MaxScale - scale
	return math.Ldexp(octave()[index&(1<<MaxScale-1)], int(index>>MaxScale))
}

// Side collects the buckets of one sign, in the order of their indexes.
type Side struct {
	Spans  []histogram.Span
	Counts []float64
	next   int64 // the index after the last
}

// Add adds to the last bucket, or appends one.
func (s *Side) Add(index int64, count float64) {
	switch {
	case count == 0:
		return
	case s.Spans != nil && index < s.next:
		s.Counts[len(s.Counts)-1] += count
		return
	case s.Spans == nil || index > s.next:
		s.Spans = append(s.Spans, histogram.Span{Offset: int32(index - s.next)})
	}
	s.Spans[len(s.Spans)-1].Length++
	s.Counts = append(s.Counts, count)
	s.next = index + 1
}

// Fit returns the index of a bucket at MaxScale, if its scale is higher. Beyond 2^1008 and below
// 2^-1008 it returns that of the outermost bucket.
func Fit(index int64, scale int32) int64 {
	if scale > MaxScale {
		index = (index-1)>>(scale-MaxScale) + 1
		scale = MaxScale
	}
	limit := int64(maxExponent) << MaxScale >> (MaxScale - scale)
	return min(max(index, 1-limit), limit)
}

// exponentialSteps returns the steps of an exponential histogram: the negative buckets, the zero
// bucket, and the positive buckets.
func exponentialSteps(h *histogram.FloatHistogram) (steps Steps) {
	total := 0.0
	zero := h.ZeroCount
	threshold := h.ZeroThreshold
	add := func(lower, upper, count float64) {
		if len(steps) == 0 || steps[len(steps)-1].Bound < lower {
			steps = append(steps, Step{lower, total})
		}
		total += count
		steps = append(steps, Step{upper, total})
	}

	for it := h.NegativeReverseBucketIterator(); it.Next(); {
		if b := it.At(); b.Lower >= -threshold {
			zero += b.Count
		} else if b.Count > 0 {
			add(b.Lower, min(b.Upper, -threshold), b.Count)
		}
	}
	for it := h.PositiveBucketIterator(); it.Next() && it.At().Upper <= threshold; {
		zero += it.At().Count
	}
	if threshold > 0 {
		add(-threshold, threshold, zero)
	} else if zero > 0 {
		add(-math.SmallestNonzeroFloat64, 0, zero)
	}
	for it := h.PositiveBucketIterator(); it.Next(); {
		if b := it.At(); b.Upper > threshold && b.Count > 0 {
			add(max(b.Lower, threshold), b.Upper, b.Count)
		}
	}

	if h.Count > total {
		steps = append(steps, Step{Unbucketed, total})
	}
	return append(steps, Step{math.Inf(1), max(total, h.Count)})
}

// interval is a populated bucket, with the absolute values of its bounds.
type interval struct{ inner, outer, count float64 }

// exponential is the inverse of exponentialSteps. It returns nil if the steps fit no scale.
func (s Steps) exponential() *histogram.FloatHistogram {
	if s[0].Count > 0 {
		return nil
	}

	h := &histogram.FloatHistogram{}
	var negative, positive []interval
	for i := 1; i < len(s); i++ {
		switch lower, upper, count := s[i-1].Bound, s[i].Bound, s[i].Count-s[i-1].Count; {
		case upper == 0, lower == -upper && count > 0:
			h.ZeroThreshold = upper
			h.ZeroCount = count
		case count == 0, lower == Unbucketed:
		case upper < 0:
			negative = append(negative, interval{-upper, -lower, count})
		default:
			positive = append(positive, interval{lower, upper, count})
		}
	}
	slices.Reverse(negative)

	// An empty zero bucket looks like the space between two buckets, which shrinks as they fill. A
	// falling threshold would be taken for a reset, so the threshold of an empty zero bucket is
	// restored only if it cuts through a bucket.
	if h.ZeroCount == 0 && fillSides(h, negative, positive) {
		return h
	}
	if i := slices.IndexFunc(s, func(step Step) bool { return step.Bound > 0 }); i > 0 && s[i-1].Bound == -s[i].Bound {
		h.ZeroThreshold = s[i].Bound
	}
	if !fillSides(h, negative, positive) {
		return nil
	}
	return h
}

// fillSides finds the scale at which each interval is one bucket, and reports whether there is one.
func fillSides(h *histogram.FloatHistogram, negative, positive []interval) bool {
	for h.Schema = MaxScale; h.Schema >= MinScale; h.Schema-- {
		var below, above Side
		if below.fill(h, negative) && above.fill(h, positive) {
			h.NegativeSpans, h.NegativeBuckets = below.Spans, below.Counts
			h.PositiveSpans, h.PositiveBuckets = above.Spans, above.Counts
			return true
		}
	}
	return false
}

func (s *Side) fill(h *histogram.FloatHistogram, intervals []interval) bool {
	for _, in := range intervals {
		index := Fit(int64(math.Round(math.Ldexp(math.Log2(min(in.outer, MaxBound)), int(h.Schema)))), h.Schema)
		if upperBound(index, h.Schema) != in.outer || max(upperBound(index-1, h.Schema), h.ZeroThreshold) != in.inner {
			return false
		}
		s.Add(index, in.count)
	}
	return true
}
