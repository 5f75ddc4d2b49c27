package archive

import (
	"math"
	"math/rand/v2"
	"slices"
	"testing"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/steps"
)

// importWalk stores a sample for each of some times, and returns the range that has them.
func (r *rig) importWalk(tb testing.TB, times []int64) Range {
	rng, value := rand.New(rand.NewPCG(1, 2)), float64(4<<30)
	var points []Point
	for _, at := range times {
		value += float64(4096 * (rng.IntN(201) - 100))
		points = append(points, Point{Time: at, Bits: math.Float64bits(value)})
	}
	if _, err := r.ImportPart(tb.Context(), keyOf(model.TypeFloat64), Part{Samples: points, Hold: 300_000}); err != nil {
		tb.Fatal(err)
	}
	return Range{From: times[0], Until: r.clock.Load() + Day, Limit: math.MaxInt32, Cadence: cadence.Held}
}

// TestStepsLeaveTheIntervalOfReadingsAsItIs has an outage at the beginning of a block. With only the
// samples of the steps before it, it would look like the wait for a reading that comes every ten minutes.
func TestStepsLeaveTheIntervalOfReadingsAsItIs(t *testing.T) {
	t.Parallel()
	r := newRig(t)
	var times []int64
	for i, at := 0, r.clock.Load()-10*Day; i < 8*disk.BlockRows; i++ {
		if at += 60_000; i == 4*disk.BlockRows+1 {
			at += 9 * 60_000
		}
		times = append(times, at)
	}
	all := r.importWalk(t, times)
	for range 2 * disk.BlockRows { // in the buffer
		r.number(60_000, float64(r.clock.Load()))
	}

	dense, err := r.Read(t.Context(), keyOf(model.TypeFloat64), all)
	r.must(err)
	all.Steps = steps.Grid{Step: 600_000}
	sparse, err := r.Read(t.Context(), keyOf(model.TypeFloat64), all)
	r.must(err)
	if len(sparse.Points) > len(dense.Points)/2 {
		t.Errorf("%d of %d points were read", len(sparse.Points), len(dense.Points))
	}

	gaps := 0
	for i, p := range dense.Points[:len(dense.Points)-1] {
		if p.IsGap() {
			gaps++
		}
		needed := p.IsGap() || all.Steps.Next(p.Time) < dense.Points[i+1].Time
		if needed && !slices.Contains(sparse.Points, p) {
			t.Errorf("%+v is lacking", p)
		}
	}
	if gaps < 2 {
		t.Errorf("the series has %d gaps", gaps)
	}
}

func BenchmarkWeekBySteps(b *testing.B) {
	r := &rig{file: b.TempDir() + "/history.db", rule: Rule{Record: true}}
	r.clock.Store(1_700_000_000_000)
	r.start()
	rng := rand.New(rand.NewPCG(3, 4))
	var times []int64
	for at := r.clock.Load() - 7*Day; at < r.clock.Load()-1000; at += 15_000 {
		times = append(times, at+int64(rng.IntN(5)/4*rng.IntN(10)))
	}
	week := r.importWalk(b, times)
	week.Cadence = cadence.Verbatim // as for a metric

	for name, grid := range map[string]steps.Grid{"all": {}, "steps": {Step: 604_800}} {
		b.Run(name, func(b *testing.B) {
			week.Steps = grid
			for b.Loop() {
				if _, err := r.Read(b.Context(), keyOf(model.TypeFloat64), week); err != nil {
					b.Fatal(err)
				}
			}
			b.ReportMetric(float64(b.Elapsed())/float64(b.N*len(times)), "ns/sample")
		})
	}
}
