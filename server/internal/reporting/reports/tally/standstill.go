package tally

import (
	"math"
	"slices"
	"time"
)

// A standstill is suspect if the counter had been moving for busyTime, and it lasts minStandstill,
// pauseFactor times as long as any pause before, and for missedMoves of its usual moves. busyTime has a
// part of each weekend in it.
const (
	busyTime                 = 6 * 24 * time.Hour
	minStandstill            = 6 * time.Hour
	pauseFactor, missedMoves = 10, 7
)

func instantOf(since1970 time.Duration) time.Time { return time.Unix(0, int64(since1970)) }

// EndsInStandstill reports whether the readings end with one that may be suspect. Only more readings
// from before and after can tell.
func (m *Meter) EndsInStandstill() bool {
	if len(m.readings) == 0 {
		return false
	}
	last := m.readings[len(m.readings)-1]
	for _, r := range slices.Backward(m.readings) {
		if r.value != last.value {
			break
		} else if max(last.at, m.heldUntil)-r.at >= minStandstill {
			return true
		}
	}
	return false
}

// Append adds the readings of another Meter.
func (m *Meter) Append(later *Meter) {
	for _, r := range later.readings {
		m.add(r)
	}
	m.heldUntil = later.heldUntil
}

// Frozen returns the suspect standstills. One after which the counter simply went on is not among them:
// it was idle, or it would have caught up.
func (m *Meter) Frozen() (frozen []Period) {
	all, usual := m.readings, paceOf(m.readings)
	var longestPause, spacing, busySince time.Duration
	for first, next := 0, 0; first < len(all); first = next {
		for next < len(all) && all[next].value == all[first].value {
			next++
		}
		start, end := all[first].at, all[next-1].at
		if next == len(all) {
			end = max(end, m.heldUntil)
		}
		if first == 0 {
			busySince = end
		} else {
			spacing = max(spacing/2, start-all[first-1].at) // the latest ones count most
		}

		length := end - start
		isSuspect := start-busySince >= busyTime && length >= max(minStandstill, pauseFactor*longestPause, missedMoves*spacing)
		if isSuspect && (next == len(all) || !m.goesOn(usual, all[next-1], all[next])) {
			frozen = append(frozen, Period{instantOf(start), instantOf(end)})
		} else if first > 0 {
			longestPause = max(longestPause, length)
		}
	}
	return frozen
}

// goesOn reports whether a counter has moved as usual from one reading to the next.
func (m *Meter) goesOn(usual pace, a, b reading) bool {
	return (b.value > a.value || m.Type == Net) && math.Abs(rate(a, b)) <= jumpSpeed*usual.rate
}

// Young returns the times between two readings after which the counter read so little that it may have
// started again from 0 and passed its old reading.
func (m *Meter) Young() (young []Period) {
	usual := paceOf(m.readings)
	for i := 1; i < len(m.readings); i++ {
		a, b := m.readings[i-1], m.readings[i]
		if a.value > 0 && b.value >= a.value && b.value <= jumpSpeed*usual.rate*(b.at-a.at).Seconds() {
			young = append(young, Period{instantOf(a.at), instantOf(b.at)})
		}
	}
	return young
}
