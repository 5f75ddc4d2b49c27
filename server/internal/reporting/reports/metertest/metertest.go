// Package metertest simulates meters for property tests: the true consumption of each, and the
// readings that it reports. It shares no code with the reports that it checks.
package metertest

import (
	"fmt"
	"math"
	"math/rand/v2"
	"time"
)

// Interval is the time between two readings.
const Interval = 15 * time.Minute

// Types are the values of the setting meter_type.
var Types = []string{"rising", "daily", "session", "net", "interval-end", "interval-start", "power"}

// Reading is a value at a time. Values are whole numbers, so that any numeric type can hold them.
type Reading struct {
	At    time.Time
	Value float64
}

// Meter is a simulated meter.
type Meter struct {
	Type      string
	ResetHour int // of a daily meter, in the zone of its readings
	Readings  []Reading
	HasHoles  bool

	start time.Time
	used  []float64 // in each interval since start
}

// New simulates a meter from a day before from until a day after until, in the zone of from.
func New(rng *rand.Rand, meterType string, from, until time.Time) *Meter {
	m := &Meter{Type: meterType, ResetHour: 6 * rng.IntN(2), start: from.AddDate(0, 0, -1)}
	restsAtNight := rng.IntN(2) == 0
	var total, previous float64
	if meterType == "rising" || meterType == "net" {
		total = float64(rng.IntN(50_000))
	}

	sinceRestart, ended := 0, false
	for at := m.start; !at.After(until.AddDate(0, 0, 1)); at = at.Add(Interval) {
		used := float64(5 + rng.IntN(10))
		if restsAtNight && (at.Hour() < 8 || at.Hour() > 19) {
			used = 0
		}

		shown := total
		switch meterType {
		case "daily":
			if at.Hour() == m.ResetHour && at.Minute() == 0 {
				total = 0
			}
			if restsAtNight { // the others show the day's total at the time of the reset
				shown = total
			}
		case "session":
			sinceRestart++
			if ended {
				total, sinceRestart, ended = 0, 0, false
			} else if sinceRestart > 4 && total > 60 && rng.IntN(10) == 0 { // it rests, so that its total is read
				used, ended = 0, true
			}
		case "net":
			used *= float64(1 - 2*rng.IntN(2))
		case "interval-end":
			shown = previous
		case "interval-start":
			shown = used
		case "power":
			shown = used / Interval.Hours()
		}

		m.Readings = append(m.Readings, Reading{at, shown})
		m.used = append(m.used, used)
		total += used
		previous = used
	}
	return m
}

// LoseReadings makes holes, from one reading to more than a day.
func (m *Meter) LoseReadings(rng *rand.Rand) {
	m.HasHoles = true
	for range 1 + rng.IntN(4) {
		length := 1 + rng.IntN([]int{1, 4, 120}[rng.IntN(3)])
		first := 1 + rng.IntN(len(m.Readings)-length-1)
		m.Readings = append(m.Readings[:first], m.Readings[first+length:]...)
	}
}

// Check returns an error if an amount is wrong and unmarked, or marked although it has to be exact.
func (m *Meter) Check(from, until time.Time, amount float64, status string, mustBeExact bool) error {
	want := 0.0
	for _, used := range m.used[from.Sub(m.start)/Interval : until.Sub(m.start)/Interval] {
		want += used
	}

	marked := status != "complete"
	excused := marked && !mustBeExact
	exact := !marked && math.Abs(amount-want) < 1e-6
	if excused || exact {
		return nil
	}
	return fmt.Errorf("%s meter (holes: %t) from %v until %v: got %v (%s), want %v", m.Type, m.HasHoles, from, until, amount, status, want)
}
