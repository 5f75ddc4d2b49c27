package tally

import (
	"fmt"
	"testing"
	"time"
)

func TestOnlyAnUnusualStandstillIsFrozen(t *testing.T) {
	const day, stop = 24, 21 * 24
	counting := func(uses func(h int) bool) func(int) float64 {
		return func(until int) (total float64) {
			for h := range until {
				if uses(h) {
					total++
				}
			}
			return 1000 + total
		}
	}
	stopped := counting(func(h int) bool { return h < stop })
	then := func(after func(h int) float64) func(int) float64 {
		return func(h int) float64 {
			if h > stop+2*day {
				return after(h)
			}
			return stopped(h)
		}
	}

	for name, c := range map[string]struct {
		at    func(hour int) float64
		every int
		want  string // hours
	}{
		"a busy meter stops":         {stopped, 1, "[504 600]"},
		"it catches up":              {then(func(h int) float64 { return 1000 + float64(h) }), 1, "[504 552]"},
		"it is replaced":             {then(func(h int) float64 { return float64(h - stop) }), 1, "[504 552]"},
		"it goes on where it was":    {then(func(h int) float64 { return 1000 + float64(h-2*day) }), 1, "[]"},
		"it has always been idle":    {func(int) float64 { return 7 }, 1, "[]"},
		"it ran only for a few days": {counting(func(h int) bool { return h > stop-3*day && h < stop }), 1, "[]"},
		"an office over Easter":      {counting(func(h int) bool { return h < stop && h/day%7 < 5 && h%day < 10 }), 1, "[]"},
		"a meter that is read daily": {stopped, day, "[]"},
		"daily readings, held":       {func(h int) float64 { return float64(h / day) }, 1, "[]"},
	} {
		m := Meter{Steps: []Period{{hour(0), hour(stop + 4*day)}}}
		for h := 0; h <= stop+4*day; h += c.every {
			m.Reading(hour(float64(h)), c.at(h))
		}
		var got []time.Duration
		for _, p := range m.Frozen() {
			got = append(got, p.From.Sub(hour(0))/time.Hour, p.Until.Sub(hour(0))/time.Hour)
		}
		if text := fmt.Sprintf("%d", got); text != c.want {
			t.Errorf("%s: got %s, want %s", name, text, c.want)
		}
	}
}
