package rehearsal

import (
	"math/rand/v2"
	"time"
)

const (
	packetBytes = 1400
	firstResend = 200 * time.Millisecond
	maxResends  = 8
)

// shaper computes when bytes sent in one direction arrive. Time and randomness are passed in.
type shaper struct {
	free   time.Time // when the simulated link finishes sending earlier data
	last   time.Time // latest arrival so far, to preserve order
	random *rand.Rand
}

// due returns when n bytes arrive, and whether the connection breaks at that time instead.
func (s *shaper) due(now time.Time, n int, e *Effects) (at time.Time, broken bool) {
	at = now
	if e.Rate > 0 {
		if s.free.After(at) {
			at = s.free
		}
		at = at.Add(time.Duration(float64(n) / float64(e.Rate) * float64(time.Second)))
		s.free = at
	}
	at = at.Add(e.Delay)
	if e.Jitter > 0 {
		at = at.Add(time.Duration(s.random.Int64N(int64(2*e.Jitter)+1)) - e.Jitter)
	}
	pause := firstResend
	for range (n + packetBytes - 1) / packetBytes {
		lost := 0
		for e.Loss > 0 && s.random.Float64() < e.Loss {
			at = at.Add(pause)
			pause *= 2
			lost++
			if lost == maxResends {
				return at, true
			}
		}
		if lost > 0 {
			break // other losses in these bytes share the same pause
		}
	}
	if at.Before(s.last) {
		at = s.last
	}
	s.last = at
	return at, false
}
