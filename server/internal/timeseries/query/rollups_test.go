package query

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/prometheus/prometheus/promql"
	"github.com/prometheus/prometheus/storage"
)

// TestRollupsGiveWhatTheirSamplesGave evaluates windows of whole hours over samples, and again after
// those of the first three days have given way to rollups.
func TestRollupsGiveWhatTheirSamplesGave(t *testing.T) {
	const start, samplesFrom, end = 100 * archive.Day, 103 * archive.Day, 105 * archive.Day
	rng, e := rand.New(rand.NewPCG(3, 4)), New(Config{})
	var points []archive.Point
	for at, v := int64(start+30_000), 1000.0; at < end; at += 60_000 {
		if v += float64(rng.IntN(10)); rng.IntN(500) == 0 {
			v = float64(rng.IntN(5)) // the counter is reset
		}
		points = append(points, archive.PointOf(at, model.Float64(v), model.QualityGood))
	}
	evaluate := func(text string, deletedBefore int64) []promql.FPoint {
		q := queryRequest{text: text, start: time.UnixMilli(start + archive.Day), end: time.UnixMilli(end), step: 6 * time.Hour}
		prepared, err := e.parseQuery(t.Context(), &fixed{read: func(w window) storage.Series {
			s, n := &series{next: 1}, slices.IndexFunc(points, func(p archive.Point) bool { return p.Time >= deletedBefore })
			s.add(&history.Series{Type: model.TypeFloat64, Result: archive.Result{Points: points[max(0, n-1):]}}, w)
			s.useRollups(archive.BucketsOf(points[:n], model.TypeFloat64, archive.Range{From: start, Until: samplesFrom, Step: archive.Hour}, end), w)
			return s
		}}, q)
		if err != nil {
			t.Fatal(err)
		}
		matrix, err := prepared.Exec(t.Context()).Matrix()
		if err != nil || len(matrix) != 1 {
			t.Fatalf("%s: %v, %v", text, matrix, err)
		}
		return matrix[0].Floats
	}
	for text, tolerance := range map[string]float64{
		"x": 0, "min_over_time(x[1d])": 0, "max_over_time(x[5h])": 0, "count_over_time(x[1d])": 0, "last_over_time(x[2h])": 0,
		"sum_over_time(x[1d])": 1e-12, "avg_over_time(x[1d])": 1e-12, "max_over_time(x[1d:1m])": 0,
		// These also extrapolate, or sample, half a minute at each end.
		"increase(x[1d])": 1e-3, "rate(x[1d])": 1e-3, "delta(x[1d])": 1e-3, "avg_over_time(x[1d:1m])": 1e-2,
	} {
		want, got := evaluate(text, 0), evaluate(text, samplesFrom)
		if !slices.EqualFunc(got, want, func(a, b promql.FPoint) bool { return a.T == b.T && math.Abs(a.F-b.F) <= tolerance*math.Abs(b.F) }) {
			t.Errorf("%s:\n got %v\nwant %v", text, got, want)
		}
	}
	if w := (window{length: 1, function: "stddev_over_time"}); w.fitsRollups() {
		t.Error("rollups know nothing of a deviation")
	}
}

func TestRollupsOfRareChangesKeepTheirMeanAndTheirOrder(t *testing.T) {
	const hour, minute = 100 * archive.Hour, 60_000
	var points []archive.Point
	for i, at := range []int64{-10, 40, 45, 55} {
		points = append(points, archive.PointOf(hour+at*minute, model.Float64([]float64{0, 100, 130, 140}[i]), model.QualityGood))
	}
	buckets := archive.BucketsOf(points, model.TypeFloat64, archive.Range{From: hour, Until: hour + archive.Hour, Step: archive.Hour}, 2*hour)
	want := []promql.FPoint{{T: hour - 10*minute}, {T: hour + 40*minute, F: 100}, {T: hour + 40*minute + 1, F: 120}, {T: hour + 55*minute, F: 140}}
	if got := heldValues(buckets, "avg_over_time"); !slices.Equal(got, want) {
		t.Errorf("got %v, want %v", got, want)
	}
}
