package tally

import (
	"fmt"
	"math"
	"math/rand/v2"
	"strings"
	"testing"
	"time"
)

// steady is a counter that uses 1 an hour, but for the readings that wrong replaces.
func steady(wrong map[int]float64) func(int) float64 {
	return func(h int) float64 {
		if v, is := wrong[h]; is {
			return v
		}
		return 50_000 + float64(h)
	}
}

// from is a steady counter that continues from another reading at hour 30.
func from(reading float64) func(int) float64 {
	return func(h int) float64 {
		if h >= 30 {
			return reading + float64(h-30)
		}
		return 50_000 + float64(h)
	}
}

func during(first, last int, value float64) map[int]float64 {
	wrong := map[int]float64{}
	for h := first; h <= last; h++ {
		wrong[h] = value
	}
	return wrong
}

// TestWhatRealMetersDo has three days of hourly readings. Most cases are faults that users of energy
// dashboards have reported of their meters.
func TestWhatRealMetersDo(t *testing.T) {
	days := []Period{{hour(0), hour(24)}, {hour(24), hour(48)}, {hour(48), hour(72)}}
	second := func(result string) string { return "24 complete; " + result + "; 24 complete" }
	for name, c := range map[string]struct {
		at       func(hour int) float64
		rollover float64
		changes  []Change
		want     string
	}{
		"zero during a restart":             {at: steady(during(30, 30, 0)), want: second("24 estimated, dip")},
		"zero several times a day":          {at: steady(map[int]float64{26: 0, 28: 0, 31: 0, 33: 0, 40: 0}), want: second("24 estimated, dip")},
		"zero while it is switched off":     {at: steady(during(26, 44, 0)), want: second("24 estimated, dip")},
		"one of three phases is missing":    {at: steady(during(30, 31, 33_000)), want: second("24 estimated, dip")},
		"all bits set":                      {at: steady(during(30, 30, 4294967.295)), want: second("24 estimated, spike")},
		"all bits set for hours":            {at: steady(during(28, 40, 4294967.295)), want: second("24 estimated, spike")},
		"a misread digit":                   {at: steady(during(30, 30, 52_500)), want: second("24 estimated, spike")},
		"the sign bit flips":                {at: steady(during(30, 35, -21474836.13)), want: second("24 estimated, dip")},
		"too high, then too low":            {at: steady(map[int]float64{30: 4e6, 31: 0}), want: second("24 estimated, dip, spike")},
		"too low, then too high":            {at: steady(map[int]float64{30: 0, 31: 4e6}), want: second("24 estimated, dip, spike")},
		"garbage for hours":                 {at: steady(map[int]float64{30: 9e5, 31: 7e4, 32: 8e6, 33: 6e4, 34: 3e5}), want: second("24 estimated, spike")},
		"rounding":                          {at: steady(during(30, 30, 50_028.99)), want: second("24 estimated, dip")},
		"wrong at midnight":                 {at: steady(during(24, 24, 0)), want: "24 estimated, dip; 24 estimated, dip; 24 complete"},
		"the newest reading is wrong":       {at: steady(during(72, 72, 4e6)), want: "24 complete; 24 complete; 24 estimated, jump"},
		"zero until it is first read":       {at: steady(during(0, 0, 0)), want: "24 estimated, jump; 24 complete; 24 complete"},
		"zero at both ends":                 {at: steady(map[int]float64{0: 0, 72: 0}), want: "24 estimated, jump; 24 complete; 23 reset"},
		"a plug that lost power":            {at: from(0.5), want: second("23.5 reset")},
		"a new meter, lower":                {at: from(47_500), want: second("24 estimated, jump")},
		"a new meter, much lower":           {at: from(9000), want: second("24 estimated, jump")},
		"a new meter, higher":               {at: from(82_000), want: second("24 estimated, jump")},
		"a burst or a new meter":            {at: from(50_130), want: second("124 jump")},
		"a recorded change":                 {at: from(7), changes: []Change{{hour(29.5), 50_029.25, 6.5}}, want: second("23.75 complete")},
		"a recorded change, hours off":      {at: from(82_000), changes: []Change{{hour(21), 50_029.5, 81_999.5}}, want: second("24 complete")},
		"a recorded change, long ago":       {at: steady(nil), changes: []Change{{hour(-1000), 77, 49_000}}, want: second("24 complete")},
		"a recorded change with a typo":     {at: from(7), changes: []Change{{hour(29.5), 5029, 6.5}}, want: second("24 estimated, jump")},
		"23 bits":                           {at: func(h int) float64 { return math.Mod(838_830+float64(h), 838_860.8) }, rollover: 838_860.8, want: second("24 complete")},
		"a wrap every ten hours":            {at: func(h int) float64 { return float64(h % 10) }, rollover: 10, want: second("24 complete")},
		"a signed wrap":                     {at: func(h int) float64 { return float64(int16(32_740 + h)) }, rollover: 65_536, want: second("24 complete")},
		"zero just before a wrap":           {at: steady(during(30, 30, 0)), rollover: 50_100, want: second("24 estimated, dip")},
		"reset each night, after midnight":  {at: func(h int) float64 { return float64((h+23)%24 + 1) }, want: "24 reset, undeclared; 24 reset, undeclared; 24 reset, undeclared"},
		"reset each night, one wash a day":  {at: func(h int) float64 { return float64(min((h+23)%24/12, 1) * 5) }, want: "5 reset, undeclared; 5 reset, undeclared; 5 reset, undeclared"},
		"yesterday's total at sunrise":      {at: func(h int) float64 { return map[bool]float64{true: 18, false: max(0, float64((h+23)%24-5))}[h == 29] }, want: "18 reset, undeclared; 18 estimated, reset, spike, undeclared; 18 reset, undeclared"},
		"repeats a reading and catches up":  {at: steady(during(25, 46, 50_024)), want: second("24 complete")},
		"frozen across two midnights":       {at: steady(during(7, 59, 50_006)), want: "24 estimated; 24 estimated; 24 estimated"},
		"the only use of an idle meter":     {at: func(h int) float64 { return 100 + float64(h/8)/100 + 40*float64(min(h/30, 1)) }, want: "0.03 complete; 40.03 jump; 0.03 complete"},
		"export on one afternoon":           {at: func(h int) float64 { return float64(900 + h - 3*min(max(h-36, 0), 4)) }, want: "24 falling; 12 falling; 24 falling"},
		"a pump that runs on one day only":  {at: func(h int) float64 { return 900 + 400*float64(min(max(h-30, 0), 2)) }, want: "0 complete; 800 complete; 0 complete"},
		"standby, and a machine for a time": {at: func(h int) float64 { return 900 + float64(h)/1000 + 5*float64(min(max(h-30, 0), 6)) }, want: "0.024 complete; 30.024 complete; 0.024 complete"},
	} {
		m := Meter{Steps: days, Rollover: c.rollover, Changes: c.changes}
		for h := range 73 {
			m.Reading(hour(float64(h)), c.at(h))
		}
		var got []string
		for _, u := range m.Usage() {
			got = append(got, fmt.Sprintf("%.6g %s", u.Amount, u.Status()))
		}
		if strings.Join(got, "; ") != c.want {
			t.Errorf("%s: got %s, want %s", name, strings.Join(got, "; "), c.want)
		}
	}
}

func TestAStepShowsTheReadingsThatItRestsOn(t *testing.T) {
	m := Meter{Steps: []Period{{hour(0), hour(24)}, {hour(24), hour(48)}, {hour(48), hour(72)}}, Changes: []Change{{hour(24), 130, 5}}}
	for _, r := range [][2]float64{{-0.05, 99}, {0.01, 100}, {40, 21}, {56, 37}} {
		m.Reading(hour(r[0]), r[1])
	}
	want := []Usage{
		{Amount: 30, Start: Reading{hour(0.01), 100}, End: Reading{hour(24), 130}},
		{Amount: 24, Doubts: Estimated, Start: Reading{hour(24), 5}},
		{Amount: 8, Doubts: Partial | Estimated, End: Reading{hour(56), 37}},
	}
	for i, u := range m.Usage() {
		if u.Covered, u.Length = 0, 0; u != want[i] {
			t.Errorf("step %d: got %+v, want %+v", i, u, want[i])
		}
	}
}

func TestAMeterHoldsFewOfManyReadings(t *testing.T) {
	steps, _ := Period{hour(0), hour(2400)}.Split("day")
	m := Meter{Steps: steps}
	for i := range 2400*180 + 1 {
		m.Reading(hour(0).Add(20*time.Second*time.Duration(i)), float64(i))
	}
	for i, u := range m.Usage() {
		if want := steps[i].Length().Seconds() / 20; u.Amount != want || u.Status() != Complete || m.Len() > 2*steadyReadings {
			t.Fatalf("step %d of %d readings: got %+v, want %v", i, m.Len(), u, want)
		}
	}
}

// TestWrongReadingsNeverAddUp checks that even a marked total is about right: among runs of wrong
// readings, a wrap-around, and a reset or a meter change that nobody recorded.
func TestWrongReadingsNeverAddUp(t *testing.T) {
	days, _ := Period{hour(0), hour(240)}.Split("day")
	for seed := range uint64(300) {
		rng := rand.New(rand.NewPCG(seed, 1))
		m, counted, shown := Meter{Steps: days, Rollover: 65_536}, 0.0, float64(55_000+rng.IntN(10_000))
		replaced, wrongUntil, kind := 100+rng.IntN(2000), 0, 0
		for i := range 961 {
			if used := float64(rng.IntN(10)); i > 0 {
				counted, shown = counted+used, math.Mod(shown+used, 65_536)
			}
			if i == replaced {
				shown = float64(rng.IntN(2) * (10_000 + rng.IntN(20_000)))
			}
			if i > wrongUntil && i < 950 && rng.IntN(100) == 0 {
				wrongUntil, kind = i+1+rng.IntN(6), rng.IntN(5)
			}
			if value := shown; i < wrongUntil {
				m.Reading(hour(float64(i)/4), []float64{0, 4294967.295, value + 5000, value - 5000, rng.Float64() * 1e6}[kind])
			} else {
				m.Reading(hour(float64(i)/4), value)
			}
		}
		var total Usage
		for _, u := range m.Usage() {
			total.Add(u)
		}
		if math.Abs(total.Amount-counted) > counted/20 {
			t.Errorf("seed %d: got %v (%s), want about %v", seed, total.Amount, total.Status(), counted)
		}
	}
}

// TestAGapDoesNotHideAMeterChange has eight times the usual rate during a gap, with and without a wrap.
func TestAGapDoesNotHideAMeterChange(t *testing.T) {
	for _, rollover := range []float64{1e6, 50_100} {
		m := Meter{Steps: []Period{{hour(0), hour(72)}}, Rollover: rollover}
		for h := range 73 {
			if h <= 25 || h >= 45 {
				m.Reading(hour(float64(h)), math.Mod(from(50_170)(h), rollover))
			}
		}
		if u := m.Usage()[0]; u.Amount != 212 || u.Status() != "jump" {
			t.Errorf("rollover %v: got %v %s, want 212 jump", rollover, u.Amount, u.Status())
		}
	}
}
