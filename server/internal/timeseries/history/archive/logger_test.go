package archive

import (
	"maps"
	"math"
	"slices"
	"testing"

	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/cadence"
	"banyan/server/internal/timeseries/history/archive/disk"
)

// TestLoggerAddsUpOrIsMarked sends quarter hours with holes in any order, corrects some, and changes
// their type. Each day's sum and mean are exact, and it has a hole just if a reading is missing.
func TestLoggerAddsUpOrIsMarked(t *testing.T) {
	const quarter, days = Hour / 4, 12
	rng, r := seedtest.Rand(t), newRig(t)
	began, told := r.now()/Day*Day-2*days*Day, map[int64]float64{}
	var key Key
	for _, day := range rng.Perm(days) {
		key = r.meter([]model.Type{model.TypeInt64, model.TypeFloat64}[rng.IntN(2)], "kWh")
		times := slices.DeleteFunc(slices.Sorted(maps.Keys(told)), func(int64) bool { return rng.IntN(20) > 0 })
		from, length := rng.IntN(96), []int{0, 1, 40}[day%3]
		for i := range 96 {
			if i < from || i >= from+length {
				times = append(times, began+int64(day*96+i)*quarter)
			}
		}

		var points []Point
		for _, at := range times {
			if told[at] = float64(rng.IntN(100)); key.Type == model.TypeFloat64 {
				told[at] += 0.25
			}
			points = append(points, Point{Time: at}.WithNumber(key.Type, told[at]))
		}
		_, err := r.ImportPart(t.Context(), key, Part{Samples: points, Hold: lateHold, Replace: true})
		r.must(err)
	}

	for _, expired := range []bool{false, true} {
		for from := began; from < began+days*Day; from += Day {
			var sum float64
			var count int64
			for at, v := range told {
				if at >= from && at < from+Day {
					sum, count = sum+v, count+1
				}
			}

			if expired {
				r.giveWay(key, disk.LevelSamples, from+Day+rng.Int64N(Hour))
			} else if got, holed := r.addUp(key, from, from+Day, 1+rng.IntN(200)); got != sum || holed != (count < 96) {
				t.Errorf("day %d of %d readings: the sum is %v, want %v; marked: %v", (from-began)/Day, count, got, sum, holed)
			}
			all := r.result(key, Range{From: from, Until: from + Day, Step: Day, Cadence: cadence.Held}).Buckets
			if b := all[len(all)-1]; b.Sum != sum || b.Held != count*quarter || math.Abs(b.Mean()-sum/float64(count)) > 1e-9 || b.Estimated {
				t.Errorf("day %d of %d readings and the sum %v, expired %v: %+v", (from-began)/Day, count, sum, expired, b)
			}
		}
	}
}

func TestEveryOtherReadingIsMissedForAWeek(t *testing.T) {
	r := newRig(t)
	began := r.now()/Day*Day - 20*Day
	var points []Point
	for i := range int64(12 * 96) {
		if i < 96 || i%2 == 0 {
			points = append(points, sampleAt(began+i*Hour/4, 1))
		}
	}
	_, err := r.Import(t.Context(), measured, points, Hour)
	r.must(err)
	for day, want := range map[int64]bool{0: false, 1: true, 3: true, 10: false} {
		if _, marked := r.addUp(measured, began+day*Day, began+(day+1)*Day, 1000); marked != want {
			t.Errorf("day %d is marked: %v", day, marked)
		}
	}
}

func (r *rig) addUp(key Key, from, until int64, limit int) (sum float64, marked bool) {
	for from != 0 {
		page := r.result(key, Range{From: from, Until: until, Limit: limit, Cadence: cadence.Counted})
		for _, p := range page.Points {
			if marked = marked || !p.Good(); p.Time >= from {
				sum += p.Number(key.Type)
			}
		}
		from, marked = page.Next, marked || len(page.Holes) > 0
	}
	return sum, marked
}
