package buckets

import (
	"slices"
	"testing"

	"github.com/prometheus/prometheus/model/histogram"
)

func TestRestoreFindsTheScaleAndMissingSteps(t *testing.T) {
	for scale := MinScale; scale <= MaxScale; scale++ {
		var side Side
		for _, index := range []int64{-7, 0, 1, 2, 30} {
			side.Add(index, 2)
		}
		h := &histogram.FloatHistogram{
			Schema: scale, Count: 21, ZeroCount: 1,
			PositiveSpans: side.Spans, PositiveBuckets: side.Counts, NegativeSpans: side.Spans, NegativeBuckets: side.Counts,
		}

		steps := Cumulate(h)
		if got := steps.Restore(FormOf(h)); !h.Equals(got) {
			t.Errorf("got %v, want %v", got, h)
		}
		for i := range steps {
			if got := slices.Delete(slices.Clone(steps), i, i+1).Restore(FormOf(h)); got != nil && !h.Equals(got) {
				t.Errorf("scale %d without %v: got %v", scale, steps[i], got)
			}
		}
	}
}
