package tally

// busyRises is how often in a row a counter must have risen for a standstill to be suspect.
const busyRises = 3

// dropFrozen removes the repetitions of a reading after which a busy counter caught up at once.
// The counter is then interpolated, as across any other hole.
func (c *cleaner) dropFrozen(all []reading) []reading {
	kept := all[:0]
	rises, repeats := 0, 0
	for _, r := range all {
		last := len(kept) - 1
		switch {
		case last < 0 || r.value < kept[last].value || r.doubts != 0:
			rises, repeats = 0, 0
		case r.value == kept[last].value:
			repeats++
		case repeats == 0:
			rises++
		default:
			if rises >= busyRises && c.caughtUp(kept[last-repeats], kept[last], r) {
				kept = kept[:len(kept)-repeats]
			}
			rises, repeats = 1, 0
		}
		kept = append(kept, r)
	}
	return kept
}

// caughtUp reports whether the rise after a standstill is far too fast for one interval, but
// ordinary for the whole standstill.
func (c *cleaner) caughtUp(first, last, next reading) bool {
	sudden := rate(last, next) > jumpSpeed*c.rate
	spread := rate(first, next)
	return sudden && spread >= c.rate/implausibleFactor && spread <= jumpSpeed*c.rate
}

// doubtZeros marks a total for as long as it stays at the 0 to which it has dropped. That is how many
// gateways report a meter that they cannot read.
func doubtZeros(all []reading) {
	for i := 1; i < len(all); i++ {
		if all[i].value == 0 && all[i-1].value == 0 {
			all[i].doubts |= all[i-1].doubts & (Jump | Reset)
		}
	}
}
