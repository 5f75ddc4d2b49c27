package tally

import (
	"math"
	"sort"
	"time"
)

const (
	// A reading stands for the start or end of a step if it is within a fiftieth of the step, and
	// within five minutes. No meter is read at midnight to the millisecond.
	nearShare, maxNear = 50, 5 * time.Minute
	// While a counter rises steadily, a Meter keeps about this many readings, plus those next to a
	// step boundary.
	steadyReadings = 50_000
	// MaxReadings bounds what a Meter holds. Only a variable that keeps falling gets there.
	MaxReadings = 1_000_000
)

// Reading is the value of a counter at a time. The zero Reading is none.
type Reading struct {
	At    time.Time
	Value float64
}

// Change is a recorded replacement of a meter.
type Change struct {
	At       time.Time
	Old, New float64 // the last reading of the old meter, and the first of the new one
}

// reading is a Reading with what is known about the time since the one before.
type reading struct {
	at     time.Duration // since 1970
	value  float64
	offset float64 // value + offset never falls, and rises by what was consumed
	doubts Doubts
	rough  bool // the counter did not read this at exactly this time
}

// Meter turns the readings of a counter into consumption per step. DESIGN.md says how it tells
// wrong readings, resets and meter changes apart. It needs some readings from before and after the
// steps for that.
type Meter struct {
	Declaration
	Steps    []Period // without time between them
	Rollover float64  // the reading at which the counter wraps to 0; 0 if it does not
	Changes  []Change // in order

	readings  []reading
	heldUntil time.Duration // when the last reading ceased to be valid; 0 if that is not known
	pending   Doubts        // for the next reading
}

func since1970(t time.Time) time.Duration { return time.Duration(t.UnixNano()) }

// Reading adds a good reading. One that is not after the previous one is ignored.
func (m *Meter) Reading(at time.Time, value float64) {
	m.add(reading{at: since1970(at), value: value})
}

// Rough adds a reading whose time is only approximate.
func (m *Meter) Rough(at time.Time, value float64) {
	m.add(reading{at: since1970(at), value: value, rough: true})
}

// Doubt records that more may have happened before the next reading than the readings show.
func (m *Meter) Doubt() { m.pending = Estimated }

// Gap records that nothing is known from a time until the next reading.
func (m *Meter) Gap(at time.Time) {
	if n := len(m.readings); n > 0 && m.heldUntil == 0 && since1970(at) >= m.readings[n-1].at {
		m.heldUntil = since1970(at)
	}
}

// Len is the number of readings that are held. At MaxReadings no more are taken.
func (m *Meter) Len() int { return len(m.readings) }

func (m *Meter) add(r reading) {
	n := len(m.readings)
	switch {
	case math.IsNaN(r.value) || math.IsInf(r.value, 0):
		m.Gap(time.Unix(0, int64(r.at)))
		return
	case n > 0 && r.at <= m.readings[n-1].at, n >= MaxReadings:
		m.pending = 0
		return
	case n > 2 && m.redundant(m.readings[n-2], m.readings[n-1], r):
		m.readings = m.readings[:n-1]
	}
	r.doubts = m.pending
	m.pending = 0
	m.heldUntil = 0
	m.readings = append(m.readings, r)
}

// redundant reports whether the middle one of three readings says nothing about any step.
func (m *Meter) redundant(a, b, c reading) bool {
	whole := Period{m.Steps[0].From, m.Steps[len(m.Steps)-1].Until}
	fallMatters := m.Type != Net && (a.value > b.value || b.value > c.value)
	if c.at-a.at > whole.Length()/steadyReadings || fallMatters || b.doubts != 0 {
		return false
	}
	i := sort.Search(len(m.Steps), func(i int) bool { return since1970(m.Steps[i].Until) > c.at })
	if i == len(m.Steps) {
		return a.at > since1970(whole.Until)
	}
	return a.at > since1970(m.Steps[i].From) || c.at < since1970(whole.From)
}

// Usage returns the consumption of each step. Call Gap first, at the time where the data ends.
func (m *Meter) Usage() []Usage {
	meterType := m.Type
	var guess Doubts
	if meterType == Auto && m.Rollover == 0 {
		meterType = guessType(m.readings)
		guess = map[Type]Doubts{Net: Falling, Session: Undeclared}[meterType]
	}

	c := curve{readings: m.clean(meterType), near: nearness(m.Steps), falling: meterType == Net}
	if meterType != Daily && meterType != Session {
		doubtZeros(c.readings)
	}
	// A counter that stood still is taken to do so while its reading is valid. One that was moving is not.
	if n := len(c.readings); n == 1 || n > 1 && c.readings[n-1].value == c.readings[n-2].value {
		c.heldUntil = m.heldUntil
	}
	usage := make([]Usage, len(m.Steps))
	for i, step := range m.Steps {
		usage[i] = c.usage(step)
		usage[i].Doubts |= guess
	}
	return usage
}

// nearness is how far from the boundary of a step a reading may be to stand for it.
func nearness(steps []Period) (near time.Duration) {
	for _, step := range steps {
		near = max(near, min(step.Length()/nearShare, maxNear))
	}
	return near
}

// curve is the cleaned readings of a counter.
type curve struct {
	readings        []reading
	near, heldUntil time.Duration
	falling         bool // the readings may fall, and were not cleaned
}

// position is the state of a counter at the start or end of a step.
type position struct {
	reading
	before, after int // the readings that it lies between; the same if it is at one
	known         time.Duration
}

// position finds the counter at a time. known is that time, or the nearest that readings cover.
func (c *curve) position(at time.Duration) position {
	all := c.readings
	after := sort.Search(len(all), func(i int) bool { return all[i].at >= at })
	before, nearest := after-1, after
	if after == len(all) || before >= 0 && at-all[before].at <= all[after].at-at {
		nearest = before
	}
	p := position{reading: all[nearest], before: nearest, after: nearest, known: at}
	switch {
	case (p.at-at).Abs() <= c.near && !p.rough:
	case before < 0:
		p.known = p.at
	case after == len(all):
		p.known = min(at, max(p.at, c.heldUntil))
	default:
		a, b := all[before], all[after]
		rise := b.value - a.value + (b.offset - a.offset)
		p.reading = a
		p.before = before
		p.after = after
		mayHaveMoved := rise != 0 || c.falling
		if mayHaveMoved || a.rough || b.rough {
			p.offset = a.offset + rise*float64(at-a.at)/float64(b.at-a.at)
			p.rough = true
		}
	}
	return p
}

func (c *curve) usage(step Period) Usage {
	u := Usage{Length: step.Length(), Doubts: Partial}
	if len(c.readings) == 0 {
		return u
	}
	start := c.position(since1970(step.From))
	end := c.position(since1970(step.Until))
	u.Covered = max(0, min(end.known, since1970(step.Until))-max(start.known, since1970(step.From)))
	singleReading := u.Covered < u.Length && start.before == end.after && end.known <= end.at+c.near
	if u.Covered == 0 || singleReading {
		return Usage{Length: u.Length, Doubts: Partial} // it takes two readings to tell an amount
	}
	if u.Covered == u.Length {
		u.Doubts = 0
	}
	if start.rough || end.rough {
		u.Doubts |= Estimated
	}

	for _, r := range c.readings[start.before+1 : end.after+1] {
		u.Doubts |= r.doubts
		if r.doubts&(Estimated|Dip|Spike) != 0 { // a reading that was dropped may have been right
			u.Doubts |= Estimated
			u.guessed = true
		}
	}
	u.Amount = rounded(end.value-start.value+(end.offset-start.offset), start.value, end.value)
	if !c.falling {
		u.Amount = max(0, u.Amount)
	}
	if next := start.before + 1; next < len(c.readings) && c.readings[next].at == start.at && !start.rough {
		start.reading = c.readings[next] // the step begins with a new meter
	}
	if last := end.after - 1; last >= 0 && c.readings[last].at == end.at && !end.rough {
		end.reading = c.readings[last]
	}
	u.Start, u.End = start.displayed(step.From), end.displayed(step.Until)
	return u
}

// displayed returns the reading that a position is based on, or none if it is interpolated.
func (p position) displayed(boundary time.Time) Reading {
	if p.rough {
		return Reading{}
	}
	return Reading{time.Unix(0, int64(p.at)).In(boundary.Location()), p.value}
}
