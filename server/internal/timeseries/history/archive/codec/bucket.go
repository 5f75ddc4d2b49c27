package codec

import (
	"math"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

type (
	// Bucket summarises a period.
	Bucket = rollup.Bucket
	// Periods divides time into steps.
	Periods = rollup.Periods
)

const EndOfTime = rollup.EndOfTime

// BucketOf returns the bucket that summarizes a single point.
func BucketOf(p Point, t model.Type) Bucket {
	b := Bucket{Time: p.Time, Begin: p.Time, LastTime: p.Time}
	if v := p.Number(t); p.Usable() && !math.IsNaN(v) && !math.IsInf(v, 0) {
		b.Count = 1
		b.Min = v
		b.Max = v
		b.Sum = v
		b.First = v
		b.Last = v
		b.FirstTime = p.Time
		b.ReadTime = p.Time
		b.Holds = true
		b.Estimated = !p.Good()
	} else {
		b.Gap = p.Code != GapNoData // the end of an imported sample is not a failure
		b.BeforeRepeat = p.Code == CodeRepeat
	}
	return b
}

func BucketsOf(points []Point, t model.Type) []Bucket {
	buckets := make([]Bucket, len(points))
	for i, p := range points {
		buckets[i] = BucketOf(p, t)
	}
	return buckets
}

func RoundUp(n, unit int64) int64 { return (n + unit - 1) / unit * unit }
