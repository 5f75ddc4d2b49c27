package archive

import (
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/rollup"
)

// Rise returns by how much a counter rose between two readings. One that fell was reset to 0.
func Rise(before, after float64) float64 { return rollup.Rise(before, after) }

// Fill is rollup.Fill, for the buckets of a Result.
func Fill(buckets []Bucket, periods Periods, from, until int64) []Bucket {
	return rollup.Fill(buckets, periods, from, until)
}

// BucketsOf returns the buckets that Read would return for a series that has only these points,
// which must be in order. Unlike Read, it does not adjust r.Step.
func BucketsOf(points []Point, t model.Type, r Range, now int64) []Bucket {
	c := Periods{Step: r.Step, Zone: r.Zone}.Collect(r.From, r.Until)
	for _, p := range points {
		b := codec.BucketOf(p, t)
		c.Add(&b)
	}
	return c.Finish(now)
}
