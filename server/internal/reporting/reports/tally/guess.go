package tally

import "math"

const (
	// A meter looks like a net meter after minDeclines gradual falls. It also does if at least minFalls
	// of its changes, and one in fallShare, are falls that follow another fall.
	minDeclines, minFalls, fallShare = 3, 20, 10
	// A meter looks like one that is reset routinely after minRestarts.
	minRestarts = 2
	// A counter that returns from a fall to within this share above its old reading has continued.
	continuedShare = 0.01
)

// guessType returns the type that an undeclared meter looks like: Net for any meter that keeps
// falling, Session for any that keeps restarting, or else Auto.
func guessType(all []reading) Type {
	var rises []float64
	for i := 1; i < len(all); i++ {
		if rise := all[i].value - all[i-1].value; rise > 0 {
			rises = append(rises, rise)
		}
	}
	usual := percentile(rises, 50)

	var falls, repeated, declines, restarts int
	fell := false
	for i := 1; i < len(all); i++ {
		top := all[i-1].value
		fall := top - all[i].value
		if fall <= 0 {
			fell = fell && fall == 0
			continue
		}

		likeARise := fall > usual/implausibleFactor && fall <= usual*implausibleFactor
		switch {
		case restarted(top, all[i:], usual*implausibleFactor):
			restarts++
		case likeARise, fell && fall < math.Abs(top)*dipShare:
			declines++
		}
		if fell {
			repeated++
		}
		falls++
		fell = true
	}

	switch {
	case declines >= minDeclines, repeated >= minFalls && repeated*fallShare >= falls+len(rises):
		return Net
	case restarts >= minRestarts:
		return Session
	}
	return Auto
}

// restarted reports whether a counter fell from top to about 0, and counted on from there.
func restarted(top float64, rest []reading, maxRise float64) bool {
	bottom := rest[0].value
	if bottom < 0 || bottom > min(top/2, maxRise) {
		return false
	}

	for _, next := range rest {
		if next.value != bottom {
			continued := next.value > top && next.value-top < top*continuedShare
			return !continued && next.value > bottom && next.value-bottom <= maxRise
		}
	}
	return true
}

// markJumps marks the changes of a net meter that look like a wrong reading or a meter change.
func markJumps(all []reading) []reading {
	var sizes []float64
	for i := 1; i < len(all); i++ {
		if size := math.Abs(rate(all[i-1], all[i])); size > 0 {
			sizes = append(sizes, size)
		}
	}
	limit := leftOutSpeed * percentile(sizes, 90)

	for i := 1; i < len(all); i++ {
		a, b := all[i-1], &all[i]
		if math.Abs(rate(a, *b)) > limit && math.Abs(b.value-a.value) > math.Abs(a.value)/2 {
			b.doubts |= Jump
		}
	}
	return all
}
