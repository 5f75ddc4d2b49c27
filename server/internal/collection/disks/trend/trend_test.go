package trend_test

import (
	"math"
	"math/rand/v2"
	"testing"

	"banyan/server/internal/collection/disks/trend"
)

// shape is the percentage in use, by the days since the disk was added. NaN is no reading.
type shape func(day float64) float64

func line(start, perDay float64) shape {
	return func(day float64) float64 { return start + perDay*day }
}

func (s shape) plus(other shape) shape {
	return func(day float64) float64 { return s(day) + other(day) }
}

func (s shape) whole() shape { return func(day float64) float64 { return math.Round(s(day)) } }

func tooth(days, height float64) shape {
	return func(day float64) float64 { return height * math.Mod(day, days) / days }
}

func between(from, until, height float64) shape {
	return func(day float64) float64 {
		if day < from || day >= until {
			return 0
		}
		return height
	}
}

func jump(at, height float64) shape { return between(at, math.Inf(1), height) }

func ramp(from, until, perDay float64) shape {
	return func(day float64) float64 { return perDay * (min(max(day, from), until) - from) }
}

func noise(height float64) shape {
	return func(day float64) float64 {
		return height * (rand.New(rand.NewPCG(uint64(day*24+0.5), 1)).Float64() - 0.5)
	}
}

func weekdays(day float64) float64 { return 5*math.Floor(day/7) + min(math.Mod(day, 7), 5) }

// forecast is what a node says in an hour.
func forecast(s shape, hour int) (float64, bool) {
	var hours []float64
	for h := max(0, hour+1-trend.Hours); h <= hour; h++ {
		hours = append(hours, s(float64(h)/24))
	}
	return trend.Fit(hours).Days(hours[len(hours)-1])
}

func eachHour(from, until float64, visit func(hour int, day float64)) {
	for hour := int(from * 24); hour < int(until*24); hour++ {
		visit(hour, float64(hour)/24)
	}
}

func TestSaysNothingWithoutSupport(t *testing.T) {
	flat := line(60, 0).plus(noise(0.2))
	for name, c := range map[string]struct {
		shape       shape
		from, until float64
	}{
		"too little history":         {line(50, 5), 0, 2.9},
		"flat":                       {flat, 0, 60},
		"flat and nearly full":       {line(99, 0).plus(noise(0.2)), 0, 60},
		"shrinking":                  {line(90, -0.5), 0, 60},
		"years away":                 {line(10, 0.1), 0, 60},
		"daily rotation":             {flat.plus(tooth(1, 20)), 0, 60},
		"weekly rotation":            {flat.plus(tooth(7, 20)), 7, 60},
		"one jump":                   {flat.plus(jump(30, 25)), 0, 70},
		"two jumps":                  {flat.plus(jump(30, 15)).plus(jump(37, 15)), 0, 70},
		"a copy of eight hours":      {flat.plus(ramp(30, 30.33, 60)), 0, 70},
		"clean-up":                   {line(50, 1).plus(jump(30, -25)), 30, 42},
		"resize":                     {line(50, 1).plus(jump(30, -40)).plus(ramp(30, 99, -0.5)), 30, 42},
		"growth has stopped":         {flat.plus(ramp(0, 30, 1)), 36, 70},
		"no readings for a day":      {line(30, 1).plus(between(30, 32, math.NaN())), 30, 32.4},
		"an image that is ever full": {line(100, 0), 0, 10},
	} {
		t.Run(name, func(t *testing.T) {
			eachHour(c.from, c.until, func(hour int, day float64) {
				if days, supported := forecast(c.shape, hour); supported {
					t.Fatalf("on day %.2f it is full in %g days", day, days)
				}
			})
		})
	}
}

func TestForecastsSteadyGrowth(t *testing.T) {
	for name, c := range map[string]struct {
		shape       shape
		from, until float64
		full        float64 // the day on which it is
		tolerance   float64 // as a share of the days left
	}{
		"steady":               {line(40, 1).plus(noise(0.2)), 5, 55, 60, 0.1},
		"fast":                 {line(20, 10), 3.1, 7.5, 8, 0.05},
		"slow":                 {line(80, 0.1), 13, 150, 200, 0.05},
		"in whole percent":     {line(50, 0.5).whole(), 13, 80, 100, 0.4},
		"on weekdays":          {line(40, 0).plus(weekdays), 13, 65, 82, 0.3},
		"with daily rotation":  {line(30, 1).plus(tooth(1, 10)), 13, 55, 60, 0.2},
		"with weekly rotation": {line(30, 0.5).plus(tooth(7, 5)), 29, 100, 130, 0.4},
		"after a jump":         {line(20, 1).plus(jump(30, 20)), 30, 55, 60, 0.05},
		"after a large file":   {line(40, 1).plus(between(30, 30.2, 25)), 30.3, 55, 60, 0.1},
		"after a clean-up":     {line(50, 1).plus(jump(30, -25)), 43.5, 70, 75, 0.05},
		"a runaway log":        {line(30, 0.2).plus(ramp(40, 99, 10)), 41.2, 45.5, 46.08, 0.1},
		"after an outage":      {line(40, 1).plus(between(30, 30.3, math.NaN())), 30.4, 55, 60, 0.1},
	} {
		t.Run(name, func(t *testing.T) {
			eachHour(c.from, c.until, func(hour int, day float64) {
				days, supported := forecast(c.shape, hour)
				if left := c.full - day; !supported || math.Abs(days-left) > 0.5+c.tolerance*left {
					t.Fatalf("on day %.2f: %g days, %t; want %.1f", day, days, supported, left)
				}
			})
		})
	}
}

func TestFullDiskHasNoDaysLeft(t *testing.T) {
	if days, supported := forecast(line(80, 0).plus(ramp(0, 10, 2)), 20*24); days != 0 || !supported {
		t.Fatalf("got %g days, %t", days, supported)
	}
}

func BenchmarkFit(b *testing.B) {
	hours := make([]float64, trend.Hours)
	for i := range hours {
		hours[i] = 40 + float64(i)/24
	}
	for b.Loop() {
		trend.Fit(hours)
	}
}

func TestFirstToothOfARotationIsProvisional(t *testing.T) {
	fit := func(s shape, days int) trend.Trend {
		var hours []float64
		for h := range days * 24 {
			hours = append(hours, s(float64(h)/24))
		}
		return trend.Fit(hours)
	}
	first := fit(line(60, 0).plus(tooth(7, 20)), 5)
	if _, supported := first.Days(74); !supported || !first.Provisional {
		t.Errorf("the first tooth gives %+v", first)
	}
	if steady := fit(line(40, 1), 12); steady.Provisional {
		t.Errorf("twelve days of growth give %+v", steady)
	}
}
