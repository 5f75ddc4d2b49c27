package tally

import (
	"slices"
	"sort"
	"time"
)

// Transition is the beginning of a state.
type Transition struct {
	At    time.Time
	State State
}

// Timeline is the changes of a state, oldest first. The state is Unknown before the first.
type Timeline []Transition

// Add appends a change, unless the state stays the same.
func (t Timeline) Add(at time.Time, state State) Timeline {
	if len(t) > 0 && t[len(t)-1].State == state {
		return t
	}
	return append(t, Transition{at, state})
}

// after returns the index of the first change after a time.
func (t Timeline) after(at time.Time) int {
	return sort.Search(len(t), func(i int) bool { return t[i].At.After(at) })
}

func (t Timeline) stateAt(at time.Time) State {
	if i := t.after(at); i > 0 {
		return t[i-1].State
	}
	return Unknown
}

// And returns the timeline of something that needs two others: it is down while either is, and up
// only while both are. One that is absent does not count.
func (t Timeline) And(other Timeline) (both Timeline) {
	changes := slices.Concat(t, other)
	slices.SortFunc(changes, func(a, b Transition) int { return a.At.Compare(b.At) })
	for _, c := range changes {
		both = both.Add(c.At, and(t.stateAt(c.At), other.stateAt(c.At)))
	}
	return both
}

func and(a, b State) State {
	switch {
	case a == b, b == Absent:
		return a
	case a == Absent:
		return b
	case a == Down, b == Down:
		return Down
	}
	return Unknown
}

// During adds up the states in a period.
func (t Timeline) During(period Period) *Uptime {
	u := &Uptime{Period: period}
	u.Observe(period.From, t.stateAt(period.From))
	for _, c := range t[t.after(period.From):t.after(period.Until)] {
		u.Observe(c.At, c.State)
	}
	u.Observe(period.Until, Unknown)
	return u
}
