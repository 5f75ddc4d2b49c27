package tally

import (
	"cmp"
	"math"
	"slices"
	"sort"
	"time"
)

const (
	// dipShare is the share of its reading that a counter must lose to count as reset. Rounding and
	// corrections lose less, and would otherwise add the whole reading to the consumption.
	dipShare = 0.1
	// A rise is a jump if it is jumpSize times as large as a usual rise, and jumpSpeed times as fast
	// as all other rises except the fastest maxJumps. There must be at least minRises other rises.
	// A jump is left out of the consumption if it is leftOutSpeed times as fast and at least dipShare
	// of the reading, or jumpSize times as fast and next to wrong readings.
	jumpSize, jumpSpeed, leftOutSpeed = 30, 3, 100
	maxJumps, minRises                = 3, 5
	// A counter is steady if it has at least steadyRises rises, and none is jumpSpeed times as fast as
	// a usual one. For such a counter, a rise that is jumpSpeed times as large and as fast is a jump.
	steadyRises = 200
	// changeSlack is how far the recorded time of a meter change may be from where the readings show it.
	changeSlack = 24 * time.Hour
)

// clean removes wrong readings, adds those of recorded changes, and sets the offsets and doubts.
// meterType is the declared type, or else the one that the meter resembles.
func (m *Meter) clean(meterType Type) []reading {
	all := slices.Clone(m.readings)
	c := cleaner{pace: paceOf(all), rollover: m.Rollover, budget: searchBudget, declared: m.Type != Auto, restarts: meterType == Session}

	switch {
	case meterType == Net:
		return joinMeters(split(all, m.Changes), markJumps)
	case meterType == Daily && len(all) > 0:
		return joinMeters(m.days(all, c.pace), c.prepare)
	case len(m.Changes) == 0: // across a change, one meter's readings could look like outliers of the other
		all = c.dropExcursions(c.dropStrays(all), false)
		c.pace = paceOf(all) // the dropped readings had distorted it
	}
	return joinMeters(split(c.dropLeadingZeros(all), m.Changes), c.prepare)
}

// prepare cleans the readings of one rising counter.
func (c *cleaner) prepare(meter []reading) []reading {
	meter = c.dropExcursions(c.dropStrays(meter), false)
	meter = c.dropFrozen(c.dropExcursions(meter, true))
	c.setOffsets(meter)
	return meter
}

// joinMeters prepares the readings of each meter separately, and offsets each meter so that it
// continues from the previous one.
func joinMeters(meters [][]reading, prepare func([]reading) []reading) (all []reading) {
	for _, meter := range meters {
		meter = prepare(meter)
		if n := len(all); n > 0 {
			offset := all[n-1].value + all[n-1].offset - meter[0].value
			for i := range meter {
				meter[i].offset += offset
			}
		}
		all = append(all, meter...)
	}
	return all
}

// dropLeadingZeros removes the zeros that a gateway reports until it has first read its meter. If
// there are only a few, they stay, and the rise after them counts as a jump.
func (c *cleaner) dropLeadingZeros(all []reading) []reading {
	first := slices.IndexFunc(all, func(r reading) bool { return r.value != 0 })
	if first < 1 || isBrief(all[:first]) {
		return all
	}
	if _, jumped := c.jumps(all)[first]; !jumped || rate(all[first-1], all[first]) <= leftOutSpeed*c.rate {
		return all
	}
	return all[first:]
}

// wasSetBack reports whether a counter fell once, by more than a usual rise, and kept counting from
// there. After rounding or a wrong reading, it would return to its old value at once.
func (c *cleaner) wasSetBack(top reading, rest []reading) bool {
	rises := 0
	for i := 1; i < len(rest) && rest[i].value < top.value && c.budget > 0; i++ {
		c.budget--
		if rest[i].value < rest[i-1].value {
			return false
		} else if rest[i].value > rest[i-1].value {
			rises++
		}
	}
	largeFall := c.known && top.value-rest[0].value > c.rise
	return largeFall && !top.rough && rises >= 2
}

// split returns the readings of each meter, with the recorded ones at its ends.
func split(all []reading, changes []Change) (meters [][]reading) {
	for _, change := range changes {
		i, at := locateChange(all, change)
		if len(meters) > 0 { // the previous change may have been moved past this one
			i, at = max(i, 1), max(at, all[0].at)
		}
		old, rest := slices.Clone(all[:i]), all[i:]
		if i == 0 || old[i-1].at != at || old[i-1].value != change.Old {
			old = append(old, reading{at: at, value: change.Old})
		}
		if len(rest) == 0 || rest[0].at != at || rest[0].value != change.New {
			rest = slices.Insert(slices.Clone(rest), 0, reading{at: at, value: change.New})
		}
		meters = append(meters, old)
		all = rest
	}
	if len(all) > 0 {
		meters = append(meters, all)
	}
	return meters
}

// locateChange returns the index of the new meter's first reading, and the time of the change. Users
// record that time only roughly, so it is moved to where the readings switch to the new meter.
func locateChange(all []reading, change Change) (index int, at time.Duration) {
	at = since1970(change.At)
	index = sort.Search(len(all), func(i int) bool { return all[i].at >= at })
	if index < len(all) && all[index].at == at {
		nearerToOld := math.Abs(all[index].value-change.Old) < math.Abs(all[index].value-change.New)
		if index == 0 || nearerToOld {
			index++
		}
	}
	noted, best := at, math.Abs(change.Old-change.New)/2
	for i := 1; i < len(all); i++ {
		a, b := all[i-1], all[i]
		unread := change.Old - a.value + b.value - change.New
		nearNotedTime := a.at <= noted+changeSlack && b.at >= noted-changeSlack
		fitsReadings := a.value <= change.Old && b.value >= change.New
		if nearNotedTime && fitsReadings && unread < best {
			index = i
			at = min(max(noted, a.at), b.at)
			best = unread
		}
	}
	return index, at
}

// setOffsets sets the offsets of one meter's readings, so that value + offset keeps counting across
// resets, wrap-arounds and jumps.
func (c *cleaner) setOffsets(all []reading) {
	jumps := c.jumps(all)
	for i := 1; i < len(all); i++ {
		a, b := all[i-1], &all[i]
		b.offset = a.offset
		count := func(amount float64, doubts Doubts) {
			b.offset, b.doubts = a.offset+a.value+amount-b.value, b.doubts|doubts
		}
		fall, elapsed := a.value-b.value, b.at-a.at
		wrapped, wraps := c.wrapped(a, *b)
		switch leftOut, jumped := jumps[i]; {
		case leftOut:
			count(estimateRise(all, i), Jump|Estimated)
		case jumped:
			b.doubts |= Jump
		case fall <= 0:
		case fall <= math.Abs(a.value)*dipShare && !c.implausible(fall, max(elapsed, time.Hour)) && !c.wasSetBack(a, all[i:]):
			b.value, b.rough, b.doubts = a.value, true, b.doubts|Dip // hold the old value until the counter is back
		case wraps && c.known && wrapped > max(jumpSize*c.rise, jumpSpeed*c.rate*elapsed.Seconds()):
			count(wrapped, Jump)
		case wraps:
			count(wrapped, 0)
		case b.value >= 0 && fall > math.Abs(a.value)*dipShare && !c.implausible(b.value, elapsed):
			count(b.value, Reset)
		default:
			count(estimateRise(all, i), Jump|Estimated)
		}
		if c.rollover > 0 && c.rate*elapsed.Seconds() >= c.rollover {
			b.doubts |= Estimated // a whole wrap-around may be missing
		}
	}
}

// estimateRise estimates the consumption before a reading from the rates just before and after.
func estimateRise(all []reading, i int) float64 {
	var rates []float64
	for _, j := range []int{i - 1, i + 1} {
		if j > 0 && j < len(all) && all[j].value >= all[j-1].value {
			rates = append(rates, rate(all[j-1], all[j]))
		}
	}
	if len(rates) == 0 {
		return 0
	}
	return slices.Min(rates) * (all[i].at - all[i-1].at).Seconds() // the other may be a jump too
}

// jumps finds the readings that rose far faster than the counter ever did otherwise. The result maps
// their indexes to whether the rise is too implausible to be counted. The speed of a rise is measured
// from the last change of the value, because some devices repeat a reading for hours, and then
// catch up.
func (c *cleaner) jumps(all []reading) map[int]bool {
	type rise struct {
		index      int
		fast, slow float64 // rates since the previous reading, and since the previous change
	}
	var rises []rise
	for i, changed := 1, 0; i < len(all); i++ {
		if all[i].value > all[i-1].value {
			rises = append(rises, rise{i, rate(all[i-1], all[i]), rate(all[changed], all[i])})
		}
		if all[i].value != all[i-1].value {
			changed = i
		}
	}
	slices.SortFunc(rises, func(a, b rise) int { return cmp.Compare(b.fast, a.fast) })

	idle := 2*len(rises) < len(all)
	found := map[int]bool{}
	for n := 1; n <= min(maxJumps, len(rises)-minRises); n++ {
		peak, minSize := rises[n].fast, jumpSize*c.rise
		if len(rises) >= steadyRises && peak <= jumpSpeed*c.rate {
			minSize = jumpSpeed * c.rise
		}
		for _, r := range rises[:n] {
			previous := all[r.index-1].value
			size := all[r.index].value - previous
			amidWrong := all[r.index].doubts&(Dip|Spike) != 0
			confirmed := previous != 0 && r.index < len(all)-1 && !amidWrong

			switch {
			case r.slow <= jumpSpeed*peak || size <= minSize:
			case confirmed && c.declared: // a declaration has the rise counted, but cannot rule out a new meter
				found[r.index] = false
			case confirmed && idle: // a mostly idle meter's other rises say little about its maximum rate
				found[r.index] = false
			case amidWrong && r.slow > jumpSize*peak:
				found[r.index] = true
			default:
				found[r.index] = r.slow > leftOutSpeed*peak && size >= math.Abs(previous)*dipShare
			}
		}
	}
	return found
}
