package tally

import (
	"cmp"
	"slices"
	"sort"
	"time"
)

// sparseInterval is a time between readings in which a daily counter may reset and then exceed the
// previous day's total.
const sparseInterval = 6 * time.Hour

// finalReadingWindow is how long before its reset a moving counter's last reading may be. What it
// counts after that reading is lost, rather than added to the next day as at the boundary of a step.
const finalReadingWindow = time.Minute

// resets returns the times of a daily meter's resets, from the last one at or before from.
func (d *Declaration) resets(from, until time.Duration) (times []time.Duration) {
	year, month, day := time.Unix(0, int64(from)).In(d.Zone).Date()
	for day--; ; day++ {
		at := since1970(midnight(year, month, day, d.Zone))
		if d.ResetAt != 0 {
			at = since1970(time.Date(year, month, day, 0, int(d.ResetAt.Minutes()), 0, 0, d.Zone))
		}

		if at > until {
			return times
		}
		if at <= from {
			times = nil
		}
		times = append(times, at)
	}
}

// days splits the readings of a daily meter at its resets. Each part is a rising counter from 0.
func (d *Declaration) days(all []reading, usual pace) (days [][]reading) {
	var spacings []time.Duration
	for i := 1; i < len(all); i++ {
		spacings = append(spacings, all[i].at-all[i-1].at)
	}
	interval := cmp.Or(d.Interval, percentile(spacings, 25)) // rollups make every other one long

	var day []reading
	for _, reset := range d.resets(all[0].at, all[len(all)-1].at) {
		n := firstAfterReset(all, reset)
		day = append(day, all[:n]...)
		if all = all[n:]; len(all) == 0 {
			break
		}
		if len(day) == 0 {
			day = []reading{{at: reset}}
			continue
		}

		last, next := day[len(day)-1], &all[0]
		if missedReset(last, *next, usual) {
			next.doubts |= Reset
			continue
		}

		closing := reading{at: min(max(reset, last.at), next.at), value: last.value}
		switch {
		case n == 0: // the day has no reading
			closing.doubts = Partial
		case last.rough, next.rough && next.value >= last.value: // a rollup hides when it was reset
			closing.doubts = Estimated
			next.doubts |= Estimated
		case !hasFinalReading(day, reset, interval):
			closing.doubts = Reset
		case last.value == 0 && followsHole(day, interval): // it may be the next day's first reading
			day[len(day)-1].doubts |= Reset
		}
		if closing.at > last.at || closing.doubts != 0 {
			day = append(day, closing)
		}
		days = append(days, day)
		day = []reading{{at: closing.at}}
	}
	return append(days, slices.Concat(day, all))
}

// firstAfterReset returns the index of a day's first reading. A reading at about the time of the
// reset may be of either day, so a fall nearby decides.
func firstAfterReset(all []reading, reset time.Duration) int {
	after := func(at time.Duration) int {
		return sort.Search(len(all), func(i int) bool { return all[i].at > at })
	}

	for i := min(after(reset+maxNear), len(all)-1); i >= max(after(reset-maxNear), 1); i-- {
		if all[i].value < all[i-1].value {
			return i
		}
	}
	return after(reset)
}

// missedReset reports whether a counter evidently kept its total across the time of its reset.
func missedReset(last, next reading, usual pace) bool {
	elapsed := next.at - last.at
	if last.value == 0 || next.value < last.value || elapsed >= sparseInterval {
		return false
	}
	return next.value == last.value || usual.implausible(next.value, elapsed)
}

// followsHole reports whether readings are missing before the last one of a day.
func followsHole(day []reading, interval time.Duration) bool {
	n := len(day)
	return n > 1 && day[n-1].at-day[n-2].at > interval+interval/2
}

// hasFinalReading reports whether a day's last reading is its total: it was taken at about the time
// of the reset, or it was the last one due and the counter had stopped moving.
func hasFinalReading(day []reading, reset, interval time.Duration) bool {
	last := day[len(day)-1]
	atRest := len(day) > 1 && day[len(day)-2].value == last.value
	return reset-last.at <= finalReadingWindow || atRest && reset-last.at <= interval+interval/2
}
