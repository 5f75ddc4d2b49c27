package tally

import (
	"slices"
	"time"
)

// State is what is known of a device at some time.
type State int

// The states. Time that nothing was observed in is Unknown.
const (
	Unknown State = iota
	Up
	Down
	Disabled
	Absent // it did not exist yet, or no longer
)

// Outage lasts from when a device was first seen down until it was last seen down.
type Outage struct {
	Period
	Down  time.Duration // without the time in it that is unknown or excluded
	Ended bool          // a later state is known
}

// Uptime adds up how long a device was in each state during a period.
type Uptime struct {
	Period  Period
	Outages int64
	Longest time.Duration // of the outages

	Keep   int      // how many outages Latest holds at most
	Latest []Outage // oldest first

	// Trace, if set, is called for each stretch of time with its state, in order.
	Trace func(Period, State)

	spent  [Absent + 1]time.Duration
	state  State
	since  time.Time
	outage time.Duration // so far, of the one that has not ended

	excluded time.Duration
	ahead    []Period // the excluded times that Observe has not passed, in order and disjoint
}

// Exclude leaves parts of the period out of all states. They may overlap. It is called at most
// once, before Observe, and keeps the slice.
func (u *Uptime) Exclude(parts []Period) {
	slices.SortFunc(parts, func(a, b Period) int { return a.From.Compare(b.From) })
	u.ahead = parts[:0]
	end := u.Period.From
	for _, p := range parts {
		if p.From.Before(end) {
			p.From = end
		}
		if p.Length() > 0 {
			u.ahead = append(u.ahead, p)
			u.excluded += p.Length()
			end = p.Until
		}
	}
}

// Excluded is the time that was left out.
func (u *Uptime) Excluded() time.Duration { return u.excluded }

// consumeExcluded returns how much time is excluded between the previous call and at.
func (u *Uptime) consumeExcluded(at time.Time) (d time.Duration) {
	for ; len(u.ahead) > 0 && u.ahead[0].From.Before(at); u.ahead = u.ahead[1:] {
		next := &u.ahead[0]
		if next.Until.After(at) {
			d, next.From = d+at.Sub(next.From), at
			return d
		}
		d += next.Length()
	}
	if len(u.ahead) == 0 {
		u.ahead = nil // a report holds thousands of these
	}
	return d
}

// Observe records that a state began. Times must not go back. The last call must be at the
// period's end, or report Unknown from where the data ends.
func (u *Uptime) Observe(at time.Time, state State) {
	if at.After(u.Period.Until) {
		at = u.Period.Until
	}
	if u.since.IsZero() {
		u.since = u.Period.From
	}
	if d := at.Sub(u.since); d > 0 {
		span := Period{u.since, at}
		if u.Trace != nil {
			u.Trace(span, u.state)
		}
		d -= u.consumeExcluded(at)
		u.spent[u.state], u.since = u.spent[u.state]+d, at
		switch u.state {
		case Down:
			u.recordOutage(span, d)
			if u.outage == 0 && d > 0 {
				u.Outages++
			}
			u.outage += d
			u.Longest = max(u.Longest, u.outage)
		case Up, Disabled, Absent:
			u.outage = 0
			if n := len(u.Latest); n > 0 {
				u.Latest[n-1].Ended = true
			}
		case Unknown: // a restart of the node does not split an outage in two
		}
	}
	u.state = state
}

// recordOutage adds downtime to the current outage in Latest, or begins one.
func (u *Uptime) recordOutage(span Period, down time.Duration) {
	if u.Keep == 0 || down == 0 {
		return
	}
	if u.outage == 0 {
		u.Latest = append(u.Latest, Outage{Period: span})
		u.Latest = u.Latest[max(0, len(u.Latest)-u.Keep):]
	}

	current := &u.Latest[len(u.Latest)-1]
	current.Until = span.Until
	current.Down += down
}

// Spent is the time in a state.
func (u *Uptime) Spent(state State) time.Duration {
	if state == Unknown {
		return u.Period.Length() - u.excluded - u.spent[Up] - u.spent[Down] - u.spent[Disabled] - u.spent[Absent]
	}
	return u.spent[state]
}

// Verdict compares availability with a target in percent. It is "met" or "missed" only if that
// holds whatever happened during the unknown time.
func (u *Uptime) Verdict(target float64) string {
	up, unknown := u.Spent(Up), u.Spent(Unknown)
	expected := up + unknown + u.Spent(Down)
	reaches := func(d time.Duration) bool { return float64(d)/float64(expected)*100 >= target-1e-9 }
	switch {
	case expected == 0 && u.spent[Absent] > 0 && u.spent[Disabled] == 0:
		return "absent"
	case expected == 0 && u.excluded > 0:
		return "maintenance"
	case expected == 0:
		return "disabled"
	case up > 0 && reaches(up):
		return "met"
	case !reaches(up + unknown):
		return "missed"
	}
	return "unknown"
}
