package history

import (
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive"
)

func TestBriefOverlapOfAHandoverIsNoReset(t *testing.T) {
	q := &Request{Until: archive.Hour, Step: archive.Hour}
	hour := func(end int64, readings ...int64) *Series { // a reading is its own time in seconds
		var points []archive.Point
		for _, r := range readings {
			points = append(points, archive.PointOf(r*1000, model.Float64(float64(r)), model.Quality{Level: model.Good}))
		}
		points = append(points, archive.Point{Time: end * 1000, Code: archive.GapDisabled})
		buckets := archive.BucketsOf(points, model.TypeFloat64, archive.Range{From: 1, Until: q.Until, Step: q.Step}, q.Until)
		return &Series{Type: model.TypeFloat64, Result: archive.Result{Buckets: buckets, Step: q.Step}}
	}

	for name, c := range map[string]struct {
		old       *Series
		increase  float64
		seconds   int64
		estimated bool
	}{
		"a pause":         {hour(990, 100, 500, 980), 1900, 1990, false},
		"a brief overlap": {hour(1010, 100, 500, 1005), 1900, 2000, false},
		"a long overlap":  {hour(1900, 100, 500, 1005, 1800), 1700, 1800, true},
	} {
		s := hour(2100, 1000, 1500, 2000)
		s.continueFrom(q, 1, c.old, "", "")
		if b := s.Buckets[0]; len(s.Buckets) != 1 || b.Increase != c.increase || b.Held != c.seconds*1000 || b.Estimated != c.estimated {
			t.Errorf("%s: %+v", name, s.Buckets)
		}
	}
}
