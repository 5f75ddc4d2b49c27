package wire

import (
	"math"
	"slices"

	"banyan/server/internal/timeseries/buckets"

	"github.com/prometheus/prometheus/model/histogram"
	"github.com/prometheus/prometheus/model/value"
	"github.com/prometheus/prometheus/prompb"
)

const (
	// maxHistogramBytes bounds what the generated decoder allocates: eight bytes per byte of input.
	maxHistogramBytes = 256 << 10
	maxSentScale      = 52
)

// addNative adds a prometheus.Histogram, and reports whether it is well-formed.
func (b *Batch) addNative(name string, labels []Label, message []byte) bool {
	var sent prompb.Histogram
	switch {
	case name == "", len(name) > maxNameBytes, len(message) > maxHistogramBytes:
		b.Reject(1, "a native histogram needs a name of at most 200 bytes, and may have at most 256 KiB")
		return true
	case sent.Unmarshal(message) != nil:
		return false
	}

	h := sent.ToFloatHistogram()
	p := Point{Form: buckets.FormOf(h)}
	b.sentBuckets += len(h.PositiveBuckets) + len(h.NegativeBuckets)
	if value.IsStaleNaN(h.Sum) {
		h.Count = h.Sum
	} else if normalize(h) {
		p.Steps = stepsOf(h)
	}

	add := func(suffix string, v float64, extra ...Label) {
		b.add(name+suffix, "", slices.Concat(extra, labels), []Sample{{sent.Timestamp, v}})
	}
	for _, l := range labels { // checking them takes time even if they are rejected
		b.keyBytes += len(l.Name) + len(l.Value)
	}
	b.addHistogram(add, p, h.Count, &h.Sum)
	return true
}

func isScale(scale int32) bool { return scale >= buckets.MinScale && scale <= maxSentScale }

// normalize brings the buckets into the range that is stored, and reports whether they are valid.
func normalize(h *histogram.FloatHistogram) bool {
	if h.UsesCustomBuckets() {
		if h.ZeroCount != 0 || len(h.NegativeBuckets) > 0 {
			return false
		}
	} else if !isScale(h.Schema) {
		return false
	}

	negative, validNegative := sideOf(h, h.NegativeSpans, h.NegativeBuckets)
	positive, validPositive := sideOf(h, h.PositiveSpans, h.PositiveBuckets)
	h.ZeroCount = roundCount(h, h.ZeroCount)
	setSides(h, negative, positive)
	return validNegative && validPositive
}

func setSides(h *histogram.FloatHistogram, negative, positive buckets.Side) {
	h.Schema = min(h.Schema, buckets.MaxScale)
	h.NegativeSpans, h.NegativeBuckets = negative.Spans, negative.Counts
	h.PositiveSpans, h.PositiveBuckets = positive.Spans, positive.Counts
}

// sideOf converts the positive or the negative buckets of a histogram, and validates their spans.
func sideOf(h *histogram.FloatHistogram, spans []histogram.Span, counts []float64) (side buckets.Side, valid bool) {
	var index int64
	for i, span := range spans {
		if int64(span.Length) > int64(len(counts)) || i > 0 && span.Offset < 0 {
			return side, false
		}

		index += int64(span.Offset)
		for _, count := range counts[:span.Length] {
			switch {
			case !h.UsesCustomBuckets():
				side.Add(buckets.Fit(index, h.Schema), roundCount(h, count))
			case index < 0, index > int64(len(h.CustomValues)):
				return side, false
			default:
				side.Add(index, roundCount(h, count))
			}
			index++
		}
		counts = counts[span.Length:]
	}
	return side, len(counts) == 0
}

// roundCount rounds the fraction of a counter's count so that sums are exact. A bucket is restored
// as the difference of two sums, and a rounding error in that would look like a reset.
func roundCount(h *histogram.FloatHistogram, count float64) float64 {
	if h.CounterResetHint == histogram.GaugeType {
		return count
	}
	const grid = 1 << 24
	return math.Round(count*grid) / grid
}
