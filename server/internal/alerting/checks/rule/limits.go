// Package rule evaluates a check on one row: whether it applies, its measure, its thresholds and
// the level that results. It is pure, and knows nothing of alerts, delays or where values come from.
package rule

import "math"

// Level is how bad a measure or a state is.
type Level uint8

// The levels.
const (
	OK Level = iota
	Warning
	Critical
)

// String returns the level's name, as lists show it.
func (l Level) String() string { return [...]string{"ok", "warning", "critical"}[l] }

// Source is where a threshold comes from. It is empty if there is no threshold.
type Source string

// The sources of a threshold.
const (
	FromDefault  Source = "default"
	FromDevice   Source = "device"
	FromLearned  Source = "learned"
	FromOverride Source = "override"
)

// Limits are the thresholds of the two levels. Reaching one counts, unless Strict is set.
type Limits struct {
	Warning, Critical float64 // NaN if the level has none
	Hysteresis        float64
	Below             bool // low values are the bad ones
	Strict            bool // a threshold has to be passed
}

// At returns the threshold of a level other than OK.
func (l *Limits) At(level Level) float64 {
	if level == Critical {
		return l.Critical
	}
	return l.Warning
}

// Level returns the level of a measure, given the level that it is at. NaN reaches no threshold.
func (l *Limits) Level(measure float64, was Level) Level {
	for level := Critical; level > OK; level-- {
		beyond := measure - l.At(level)
		if l.Below {
			beyond = -beyond
		}
		if was >= level {
			beyond += l.Hysteresis
		}
		if beyond > 0 || beyond == 0 && !l.Strict {
			return level
		}
	}
	return OK
}

// Reversed reports whether the warning threshold lies beyond the critical one.
func (l *Limits) Reversed() bool {
	if l.Below {
		return l.Warning < l.Critical
	}
	return l.Warning > l.Critical
}

// None is the number that stands for a missing threshold or measure.
var None = math.NaN()
