package tally

import (
	"cmp"
	"slices"
	"time"
)

// Type says what the readings of a meter mean.
type Type string

// The types of meters. Flow handles those for which IsFlow is true, and Meter the others.
const (
	Auto          Type = ""               // undeclared: taken for Rising, and marked if it looks otherwise
	Rising        Type = "rising"         // a total that only rises
	Daily         Type = "daily"          // a total that restarts from 0 at a time of day
	Session       Type = "session"        // a total that restarts from 0 at any time
	Net           Type = "net"            // a total that rises and falls
	IntervalEnd   Type = "interval-end"   // the amount of the interval that ends at the reading
	IntervalStart Type = "interval-start" // the amount of the interval that starts at the reading
	Power         Type = "power"          // an amount per hour, which holds until the next reading
)

// Types are the types that can be declared.
var Types = []Type{Rising, Daily, Session, Net, IntervalEnd, IntervalStart, Power}

// IsFlow reports whether consumption is summed from all readings, so that a missing reading loses
// some of it.
func (t Type) IsFlow() bool {
	return slices.Contains([]Type{Session, IntervalEnd, IntervalStart, Power}, t)
}

// Declaration describes a meter.
type Declaration struct {
	Type     Type
	Interval time.Duration  // between readings; 0 to learn it from them
	ResetAt  time.Duration  // the time of day at which a Daily meter restarts
	Zone     *time.Location // of ResetAt
}

// percentile sorts values and returns the one at a percentage of them, or zero if there are none.
func percentile[T cmp.Ordered](values []T, percent int) (value T) {
	if len(values) == 0 {
		return value
	}
	slices.Sort(values)
	return values[(len(values)-1)*percent/100]
}
