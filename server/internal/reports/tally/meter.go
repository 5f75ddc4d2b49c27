package tally

import (
	"math"
	"sort"
	"strings"
	"time"
)

// dipShare is the share of its reading that a counter must lose to count as reset. Rounding and
// corrections lose less, and would otherwise add the whole reading to the consumption.
const dipShare = 0.1

// Usage is the consumption of one step.
type Usage struct {
	Amount    float64
	Estimated bool // a gap crosses an end of the step, and its increase was spread evenly
	Reset     bool // the counter started again, and what it counted just before may be lost
	Dipped    bool // the counter went back without a reset, and those readings were ignored
	// Covered is the time that the amount accounts for, of Length.
	Covered, Length time.Duration
}

// Add includes another step or meter.
func (u *Usage) Add(other Usage) {
	u.Amount, u.Covered, u.Length = u.Amount+other.Amount, u.Covered+other.Covered, u.Length+other.Length
	u.Estimated, u.Reset, u.Dipped = u.Estimated || other.Estimated, u.Reset || other.Reset, u.Dipped || other.Dipped
}

// Status is "complete", or says why the amount is not exact.
func (u *Usage) Status() string {
	if u.Covered == 0 {
		return "no data"
	}
	var words []string
	for i, applies := range []bool{u.Covered < u.Length, u.Estimated, u.Reset, u.Dipped} {
		if applies {
			words = append(words, []string{"partial", "estimated", "reset", "dip"}[i])
		}
	}
	if len(words) == 0 {
		return Complete
	}
	return strings.Join(words, ", ")
}

// Complete is the status of an exact amount.
const Complete = "complete"

// Meter turns the readings of a counter into consumption per step. A reading holds until the next
// one, so an increase belongs to the step in which it is read, and a reading at midnight closes
// the day before.
type Meter struct {
	Steps    []Period
	Rollover float64 // the reading at which the counter wraps to 0; 0 if it does not

	usage  []Usage
	high   float64   // the reading from which the next increase counts
	known  time.Time // until when consumption is accounted for; zero before the first reading
	inGap  bool
	zeroed bool // it has read 0 since high: a reset, unless the next reading continues from high
}

// Reading adds a good reading. Times must not go back.
func (m *Meter) Reading(at time.Time, value float64) {
	if math.IsNaN(value) || math.IsInf(value, 0) {
		m.Gap(at)
		return
	}
	if m.known.IsZero() {
		m.high, m.known = value, at
		return
	}
	step := Usage{Amount: value - m.high}
	switch fell := value < m.high-math.Abs(m.high)*dipShare; {
	case value >= m.high:
		step.Dipped = m.zeroed
	case fell && m.Rollover > 0 && m.high > m.Rollover/2 && m.high <= m.Rollover && value > 0:
		step.Amount += m.Rollover
	case fell && value == 0:
		step, m.zeroed = Usage{Reset: !m.zeroed && m.Rollover == 0}, true
		m.account(at, step)
		return
	case fell && value > 0:
		step = Usage{Amount: value, Reset: !m.zeroed || m.Rollover > 0}
	default:
		step, value = Usage{Dipped: true}, m.high
	}
	m.account(at, step)
	m.high, m.zeroed = value, false
}

// Gap records that nothing is known from a time until the next reading.
func (m *Meter) Gap(at time.Time) {
	if !m.inGap && !m.known.IsZero() {
		m.account(at, Usage{})
		m.inGap = true
	}
}

// account books the time since the last call, and the increase that was read at its end.
func (m *Meter) account(at time.Time, change Usage) {
	if m.usage == nil {
		m.usage = make([]Usage, len(m.Steps))
	}
	first := sort.Search(len(m.Steps), func(i int) bool { return m.Steps[i].Until.After(m.known) })
	for i := first; i < len(m.Steps) && m.Steps[i].From.Before(at); i++ {
		step, span := m.Steps[i], at.Sub(m.known)
		overlap := min(at.Sub(step.From), step.Until.Sub(m.known), span, step.Length())
		var part Usage
		switch {
		case m.inGap && overlap < span:
			part = change
			part.Amount, part.Estimated = change.Amount*float64(overlap)/float64(span), true
		case !at.After(step.Until):
			part = change
		}
		part.Covered = overlap
		m.usage[i].Add(part)
	}
	m.known, m.inGap = at, false
}

// Usage returns the consumption of each step. Call Gap first, at the time where the data ends.
func (m *Meter) Usage() []Usage {
	usage := make([]Usage, len(m.Steps))
	copy(usage, m.usage)
	for i := range usage {
		usage[i].Length = m.Steps[i].Length()
	}
	return usage
}
