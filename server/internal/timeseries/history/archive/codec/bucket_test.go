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

func TestRollupDoesNotCountARepeat(t *testing.T) {
	t.Parallel()
	point := func(at int64, value float64, code uint16) Point {
		return Point{Time: at, Bits: math.Float64bits(value), Code: code}
	}
	outage := []Point{point(1, 5, 0), point(1001, 5, model.QualityNoReply.Code())}
	repeat := []Point{point(2000, 5, CodeRepeat), point(2001, 5, 0), point(3001, 7, 0), point(4001, 7, 0)}
	for _, c := range []struct {
		points    []Point
		sum, mean float64
		count     int64
	}{{append(outage, repeat...), 19, 17.0 / 3, 3}, {repeat, 14, 6, 2}} {
		var b Bucket
		for _, next := range BucketsOf(c.points, model.TypeFloat64) {
			b.Add(&next)
		}
		if b.Count != c.count || b.Sum != c.sum || b.Mean() != c.mean {
			t.Errorf("got %+v, want %+v", b, c)
		}
	}
}
