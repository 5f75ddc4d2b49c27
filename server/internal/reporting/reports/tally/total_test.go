package tally

import (
	"fmt"
	"math"
	"testing"
)

// TestTheTotalOfAMonth has hourly readings of a meter that uses 1 or 2 an hour. NaN is no reading.
func TestTheTotalOfAMonth(t *testing.T) {
	days, _ := Period{hour(0), hour(720)}.Split("day")
	usual := func(h int) float64 { return 50_000.1 + float64(h+h/2) }
	between := func(first, last int, change func(float64) float64) func(int) float64 {
		return func(h int) float64 {
			if h >= first && h <= last {
				return change(usual(h))
			}
			return usual(h)
		}
	}
	none, plus := func(float64) float64 { return math.NaN() }, func(n float64) func(float64) float64 { return func(v float64) float64 { return v + n } }
	for name, c := range map[string]struct {
		at   func(hour int) float64
		want string
	}{
		"a gap across two midnights":     {between(230, 270, none), "1080 complete"},
		"a gap at the end":               {between(719, 721, none), "1080 estimated"},
		"a new meter, a little higher":   {between(301, 999, plus(9)), "1089 jump"},
		"a new meter, a little lower":    {between(301, 999, plus(-15)), "1081 estimated, jump"},
		"a new meter, far higher":        {between(301, 999, plus(30_000)), "1081 estimated, jump"},
		"twice the usual load":           {between(301, 999, plus(3)), "1083 complete"},
		"zeros until it is first read":   {between(0, 299, func(float64) float64 { return 0 }), "630 partial"},
		"export that is counted as less": {func(h int) float64 { return -usual(h) }, "-1080 falling"},
		"a net meter":                    {func(h int) float64 { return 900 + float64(h/24) + math.Abs(float64(h%24-12)) }, "30 falling"},
	} {
		m := Meter{Steps: days}
		for h := range 730 {
			m.Reading(hour(float64(h)), c.at(h))
		}
		if total := Sum(m.Usage()); fmt.Sprint(total.Amount, " ", total.Status()) != c.want {
			t.Errorf("%s: got %v %s, want %s", name, total.Amount, total.Status(), c.want)
		}
	}
}

func TestAnAmountHasTheDecimalsOfItsReadings(t *testing.T) {
	for _, c := range [][3]float64{{1569.473, 1679.485, 110.012}, {1 << 52, 1<<52 + 3, 3}, {1e-9, 4e-9, 3e-9}, {0, 0, 0}} {
		m := Meter{Steps: []Period{{hour(0), hour(1)}}}
		m.Reading(hour(0), c[0])
		m.Reading(hour(1), c[1])
		if got := m.Usage()[0].Amount; got != c[2] {
			t.Errorf("%v: got %v", c, got)
		}
	}
}
