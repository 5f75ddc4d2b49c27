// Package trend forecasts when a disk is full, from the percentage that was in use in each hour. It
// has no clock and reads nothing.
//
// A straight line fits anything, including a jump or a saw-tooth. So a window of the past is cut into
// four parts, and supports a forecast only if the level rose in each of them. Levels are medians,
// which ignore temporary files, and the rate is the median of the parts, which ignores one jump.
package trend

import (
	"math"
	"slices"
)

const (
	day   = 24 // hours
	parts = 4

	// Hours is how much of the past Fit can use.
	Hours = 29 * day
	// minHours shows a daily cycle often enough to tell it from growth.
	minHours = 3 * day
	// sureHours is too long for the first tooth of a weekly log rotation.
	sureHours = 12 * day

	minRise  = 0.5  // percentage points in a window; less is noise
	minShare = 0.25 // of the rate, by which each part must rise; a weekend fits in
	faster   = 2    // how much faster a shorter window must rise to replace a longer one
	reach    = 30   // a forecast reaches this many times the length of its window
	maxDays  = 365
)

// window is a length of the past that may support a forecast.
type window struct {
	part int // hours
	span int // hours of which a level is the median
	// short means that it fits between two runs of a weekly log rotation.
	short bool
}

// windows has the longest first. Parts of a whole week cancel a weekly cycle.
var windows = []window{{7 * day, day, false}, {3 * day, day, false}, {day, day, true}, {6, 2, true}}

// Trend is what the past says about a disk. The zero value says nothing.
type Trend struct {
	// Young means that there is too little history.
	Young bool
	// Provisional means that the history is too short to tell growth from the first tooth of a rotation.
	Provisional bool

	perDay       float64 // percentage points
	peak         float64 // the level that it reaches every day
	floor        float64 // a level below it shows a clean-up or a resize
	maxDays      float64
	hadFreeSpace bool // it had free space at some time, which a disc image never has
}

// Fit finds the trend in hourly means, of which the last is the present hour. NaN is a missing one.
func Fit(hours []float64) Trend {
	all := known(hours)
	if len(all) < minHours {
		return Trend{Young: true}
	}

	t := Trend{Provisional: len(all) < sureHours, hadFreeSpace: slices.Min(all) < 99}
	for _, w := range windows {
		perDay, level := w.rate(hours, t.perDay)
		limit := min(maxDays, reach*w.days())
		if perDay <= faster*t.perDay || (100-level)/perDay > limit {
			continue
		}
		t.perDay = perDay
		t.maxDays = limit
		t.floor = lowest(before(hours, w.span, w.part)) - minRise
	}

	// A disk is full at the top of its daily cycle, but one temporary file is no cycle.
	t.peak = min(highest(before(hours, 0, day)), highest(before(hours, 2*day, day))+2*t.perDay)
	return t
}

// Days returns the days until the disk is full, given the percentage that is in use now.
func (t Trend) Days(used float64) (days float64, supported bool) {
	switch {
	case used >= 100:
		return 0, t.hadFreeSpace
	case t.perDay == 0, math.IsNaN(used), used < t.floor:
		return 0, false
	}

	days = max(0, 100-max(used, t.peak)) / t.perDay
	if days > t.maxDays {
		return 0, false
	}
	if days >= 10 { // further digits would be noise
		return math.Round(days), true
	}
	return math.Round(days*10) / 10, true
}

func (w window) days() float64 { return float64(parts*w.part) / day }

// rate returns the growth in a day and the latest level, or zeros if the window supports no forecast.
// longer is the growth that a longer window has shown, if any.
func (w window) rate(hours []float64, longer float64) (perDay, level float64) {
	var levels [parts + 1]float64
	for i := range levels {
		around := before(hours, (parts-i)*w.part, w.span)
		if 2*len(around) < w.span {
			return 0, 0
		}
		slices.Sort(around)
		levels[i] = around[len(around)/2] // the mean of two would spread a jump over two parts
	}

	rises := make([]float64, parts)
	for i := range rises {
		rises[i] = levels[i+1] - levels[i]
	}
	slices.Sort(rises)
	typical := (rises[1] + rises[2]) / 2
	steady := parts*typical >= minRise && rises[0] >= minShare*typical

	// A short rise may only repeat last week's saw-tooth, unless it has passed that peak.
	tooth := highest(before(hours, parts*w.part, Hours)) + 7*longer
	repeats := w.short && levels[parts/2] <= tooth
	if !steady || repeats {
		return 0, 0
	}
	return typical * day / float64(w.part), levels[parts]
}

// before returns the known values of the count hours that ended ago hours before the last.
func before(hours []float64, ago, count int) []float64 {
	end := max(0, len(hours)-ago)
	return known(hours[max(0, end-count):end])
}

func known(hours []float64) []float64 { return slices.DeleteFunc(slices.Clone(hours), math.IsNaN) }

func highest(values []float64) float64 { return slices.Max(append(values, 0)) }

func lowest(values []float64) float64 { return slices.Min(append(values, 100)) }
