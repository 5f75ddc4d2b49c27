package cadence

import "slices"

const (
	// learnFrom is how many distances between readings an interval is learnt from, and minDistances
	// how many it takes at the start of a series.
	learnFrom, minDistances = 16, 3
	// minInterval is a second, less jitter. Faster readings come in bursts.
	minInterval = 800
)

// rhythm is the interval of readings, and by how much they miss it. The zero value means irregular.
type rhythm struct{ interval, jitter int64 }

// learn finds the interval that most distances are, or are multiples of. It sorts them.
func learn(distances []int64) rhythm {
	if len(distances) < minDistances {
		return rhythm{}
	}

	// Holes make distances longer, so the search begins at the lower quartile.
	slices.Sort(distances)
	quartile := distances[len(distances)/4]
	from, _ := slices.BinarySearch(distances, quartile*2/3)
	until, _ := slices.BinarySearch(distances, quartile*3/2+1)
	interval := distances[(from+until-1)/2]
	if interval < minInterval {
		return rhythm{}
	}

	r, singles, multiples := fit(distances, interval)
	if 5*singles < 2*len(distances) || multiples < len(distances)*4/5 {
		return rhythm{}
	}
	return r
}

// fit counts the distances that are within a fifth of the interval, and of any of its multiples.
func fit(distances []int64, interval int64) (r rhythm, singles, multiples int) {
	r.interval = interval
	for _, d := range distances {
		n := (d + interval/2) / interval
		off := max(d-n*interval, n*interval-d)
		if n == 0 || off > interval/5 {
			continue
		}
		if multiples++; n == 1 {
			singles++
			r.jitter = max(r.jitter, off)
		}
	}
	return r, singles, multiples
}

// isLate reports whether a reading is missing between two that have a distance.
func (r rhythm) isLate(distance int64) bool { return distance > r.interval*3/2 }
