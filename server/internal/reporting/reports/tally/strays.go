package tally

import (
	"cmp"
	"math"
	"slices"
)

// Strays are wrong readings that do not connect to the readings around them. strayReadings is the
// maximum number of consecutive strays, unless they all lie within briefTime.
const strayReadings = 12

func byValue(a, b reading) int { return cmp.Compare(a.value, b.value) }

// follows reports whether a counter can have gone from a to b by counting.
func (c *cleaner) follows(a, b reading) bool {
	if b.value < a.value {
		_, ok := c.wrapped(a, b)
		return ok
	}
	return !c.implausible(b.value-a.value, b.at-a.at)
}

// inexplicable reports whether a counter fell by more than rounding, and neither wrapped nor was reset.
func (c *cleaner) inexplicable(a, b reading) bool {
	return !c.follows(a, b) && c.implausible(a.value-b.value, b.at-a.at) && c.implausible(math.Abs(b.value), b.at-a.at)
}

// dropStrays removes, in place, short runs of readings that do not connect to those around them.
// Unlike an excursion they may have any shape, and may lie across a wrap-around or a meter change.
func (c *cleaner) dropStrays(all []reading) []reading {
	retained := all[:0]
	breaksOff := func(a, b reading) bool { return b.value < a.value || !c.follows(a, b) }
	for i := 0; i < len(all); i++ {
		if n := len(retained); n > 0 && c.known && breaksOff(retained[n-1], all[i]) {
			count := c.strays(retained[n-1], all[i:])
			if all[i].value >= retained[n-1].value && slices.IsSortedFunc(all[i:i+count+1], byValue) {
				count = 0 // nothing fell, so these are bursts of real consumption
			}

			next := &all[i+count]
			for _, r := range all[i : i+count] {
				next.doubts |= r.doubts
				if r.value > max(retained[n-1].value, next.value) {
					next.doubts |= Spike
				} else {
					next.doubts |= Dip
				}
			}
			i += count
		}
		retained = append(retained, all[i])
	}
	return retained
}

// strays returns how many readings after a trusted one are strays. They last until the counter jumps
// back and stays there. Failing that, if the counter fell inexplicably on the way, they last until
// the last jump nearby.
func (c *cleaner) strays(trusted reading, rest []reading) (count int) {
	fell := c.inexplicable(trusted, rest[0])
	nearby := func(n int) bool { return n <= strayReadings || isBrief(rest[:n]) }
	for n := 1; n < len(rest) && c.budget > 0 && nearby(n); n++ {
		c.budget--
		a, b := rest[n-1], rest[n]
		if c.follows(a, b) || b.value < a.value && !c.implausible(a.value-b.value, b.at-a.at) {
			continue
		} else if c.follows(trusted, b) && (n+1 == len(rest) || c.follows(b, rest[n+1])) {
			return n
		}
		if fell = fell || c.inexplicable(a, b); fell {
			count = n
		}
	}
	return count
}

// isStable reports whether the last of some readings is more credible than a number of suspect
// readings. It is not if the counter has only just jumped to it.
func (c *cleaner) isStable(readings []reading, suspects int) bool {
	recent := readings[max(0, len(readings)-1-min(suspects-1, strayReadings)):]
	for i, b := range slices.Backward(recent[1:]) {
		if a := recent[i]; !c.follows(a, b) && c.implausible(math.Abs(b.value-a.value), b.at-a.at) {
			return false
		}
	}
	return true
}
