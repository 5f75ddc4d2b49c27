package tally

import "time"

// An excursion is a series of wrong readings, too high or too low, after which the counter continues
// from where it was.

const (
	// A rise is implausible if it is this many times what the counter usually counts in such a time.
	implausibleFactor = 10
	// An excursion is brief if it has this few readings, or lasts this long at most.
	briefReadings, briefTime = 3, time.Hour
	// An excursion is sharp if one rise makes up more than this share of its fall.
	sharpShare = 0.6
	// searchBudget bounds the readings that are looked at to find the ends of a counter's excursions.
	// The falls that remain are still marked, as resets or jumps.
	searchBudget = 20_000_000
)

// pace is how fast a counter usually counts while it counts: the 90th percentile of its rises.
type pace struct {
	known      bool
	rate, rise float64 // per second, and from one reading to the next
}

func rate(a, b reading) float64 { return (b.value - a.value) / max(b.at-a.at, time.Second).Seconds() }

func paceOf(all []reading) pace {
	var rates, rises []float64
	for i := 1; i < len(all); i++ {
		if a, b := all[i-1], all[i]; b.value > a.value {
			rates = append(rates, rate(a, b))
			rises = append(rises, b.value-a.value)
		}
	}
	if len(rates) < 3 {
		return pace{}
	}
	return pace{true, percentile(rates, 90), percentile(rises, 90)}
}

func (p pace) implausible(rise float64, within time.Duration) bool {
	return p.known && rise > implausibleFactor*max(p.rate*within.Seconds(), p.rise)
}

// cleaner decides what the falls and jumps of one counter mean.
type cleaner struct {
	pace
	rollover float64
	budget   int
	declared bool // its type is known
	restarts bool // it is reset routinely
}

// wrapped returns what the counter counted from a to a lower b if it wrapped around, and whether a
// wrap-around is plausible.
func (c *cleaner) wrapped(a, b reading) (amount float64, ok bool) {
	amount = b.value - a.value + c.rollover
	canWrap := c.rollover > 0 && a.value <= c.rollover
	nearLimit := a.value > c.rollover/2 || b.value < 0
	plausible := amount >= 0 && amount < c.rollover && !c.implausible(amount, b.at-a.at)
	return amount, canWrap && nearLimit && plausible
}

// continuesWrapped reports whether the counter wrapped after top, and went on counting from there.
func (c *cleaner) continuesWrapped(top reading, rest []reading) bool {
	_, ok := c.wrapped(top, rest[0])
	if !ok || !c.known {
		return false
	}
	return len(rest) == 1 || !c.implausible(rest[1].value-rest[0].value, rest[1].at-rest[0].at)
}

// dropExcursions removes excursions in place. Each excursion has a fall: at its start if it is too
// low, and at its end if it is too high. Unless long is set, only brief excursions are removed.
func (c *cleaner) dropExcursions(all []reading, long bool) []reading {
	retained := all[:0]
	for i := 0; i < len(all); i++ {
		if n := len(retained); n > 0 && all[i].value < retained[n-1].value && !c.continuesWrapped(retained[n-1], all[i:]) {
			high, low := c.excursion(retained, all[i:], long)
			next := &all[i+low]
			for _, r := range retained[n-high:] {
				next.doubts |= r.doubts | Spike
			}
			for _, r := range all[i : i+low] {
				next.doubts |= r.doubts | Dip
			}
			retained, i = retained[:n-high], i+low
		}
		retained = append(retained, all[i])
	}
	return retained
}

func isBrief(wrong []reading) bool {
	return len(wrong) <= briefReadings || wrong[len(wrong)-1].at-wrong[0].at <= briefTime
}

// excursion returns how many readings before a fall are too high, and how many after it too low.
// If either would explain the fall, it takes the one with the steeper rise.
func (c *cleaner) excursion(before, after []reading, long bool) (high, low int) {
	top, bottom := before[len(before)-1], after[0]
	fall, steepest := top.value-bottom.value, 0.0
	mayTry := func(suspects []reading) bool { return c.budget > 0 && (long || isBrief(suspects)) }
	for n := 1; n < len(before) && mayTry(before[len(before)-n:]); n++ {
		c.budget--
		if base := len(before) - n - 1; before[base].value <= bottom.value {
			// If the base is a first reading or 0, it is more likely wrong than many readings after it.
			weak := !isBrief(before[base+1:]) && (before[base].value == 0 || base < briefReadings)
			steep, ok := c.isExcursion(before[base:], before[base+1:], fall)
			returns := ok && !weak && c.continues(before[base], bottom, fall)
			if returns && c.isStable(before[:base+1], n) {
				high, steepest = n, steep
			}
			break
		}
	}

	for n := 1; n < len(after) && mayTry(after[:n]); n++ {
		c.budget--
		if after[n].value >= top.value {
			steep, ok := c.isExcursion(after[:n+1], after[:n], fall)
			returns := ok && c.continues(top, after[n], fall)
			if returns && steep >= steepest && c.isStable(before, n) {
				return 0, n
			}
			break
		}
	}
	return high, 0
}

// continues reports whether b follows on from a, across an excursion of some size.
func (c *cleaner) continues(a, b reading, size float64) bool {
	return b.value-a.value <= size/2 || !c.implausible(b.value-a.value, b.at-a.at)
}

// isExcursion reports whether the suspect readings are an excursion. climb holds the readings that
// lead up to its top, or back up from its bottom. A counter that is reset each day also returns to
// its old readings, but gradually. So two of three signs are needed: the excursion is brief, it is
// sharp, or it rises implausibly.
func (c *cleaner) isExcursion(climb, suspects []reading, fall float64) (steepness float64, ok bool) {
	a, b := climb[0], climb[1]
	for i := 2; i < len(climb); i++ {
		if climb[i].value-climb[i-1].value > b.value-a.value {
			a, b = climb[i-1], climb[i]
		}
	}
	sharp := b.value-a.value > fall*sharpShare
	implausible := c.implausible(b.value-a.value, b.at-a.at)
	if c.restarts && !implausible {
		return 0, false
	}
	sharpAndSuspicious := sharp && (implausible || !c.known)
	briefAndSuspicious := (sharp || implausible) && isBrief(suspects)
	return rate(a, b), sharpAndSuspicious || briefAndSuspicious
}
