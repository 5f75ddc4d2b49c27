package codec

import (
	"math"
	"testing"

	"banyan/model"
)

func TestRollupOfAnIncompleteTotalIsAnEstimate(t *testing.T) {
	t.Parallel()
	for quality, want := range map[model.Quality]Bucket{
		model.QualityGood:       {Count: 1, Last: 60},
		model.QualityIncomplete: {Count: 1, Last: 60, Estimated: true},
		model.QualityHeldBack:   {},
	} {
		b := BucketOf(Point{Time: 1, Bits: math.Float64bits(60), Code: quality.Code()}, model.TypeFloat64)
		if b.Count != want.Count || b.Last != want.Last || b.Estimated != want.Estimated {
			t.Errorf("%s: got %+v", quality, b)
		}
	}
}
