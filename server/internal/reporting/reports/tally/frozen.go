package tally

// busyRises is how often in a row a counter must have risen for a standstill to be suspect.
const busyRises = 3

// dropFrozen removes the repetitions of a reading after which a busy counter caught up at once.
// The counter is then interpolated, as across any other hole.
func (c *cleaner) dropFrozen(all []reading) []reading {
	retained := all[:0]
	rises, repeats := 0, 0
	for _, r := range all {
		last := len(retained) - 1
		switch {
		case last < 0 || r.value < retained[last].value || r.doubts != 0:
			rises, repeats = 0, 0
		case r.value == retained[last].value:
			repeats++
		case repeats == 0:
			rises++
		default:
			if rises >= busyRises && c.caughtUp(retained[last-repeats], retained[last], r) {
				retained = retained[:len(retained)-repeats]
			}
			rises, repeats = 1, 0
		}
		retained = append(retained, r)
	}
	return retained
}

// caughtUp reports whether the rise after a standstill is far too fast for one interval, but
// ordinary for the whole standstill.
func (c *cleaner) caughtUp(first, last, next reading) bool {
	sudden := rate(last, next) > jumpSpeed*c.rate
	spread := rate(first, next)
	return sudden && spread >= c.rate/implausibleFactor && spread <= jumpSpeed*c.rate
}

// doubtZeros marks the readings of a total that has dropped to 0, for as long as it stays there. Many
// gateways report 0 for a meter that they cannot read.
func doubtZeros(all []reading) {
	for i := 1; i < len(all); i++ {
		if all[i].value == 0 && all[i-1].value == 0 {
			all[i].doubts |= all[i-1].doubts & (Jump | Reset)
		}
	}
}
