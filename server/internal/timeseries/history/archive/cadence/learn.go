package cadence

import (
	"cmp"
	"slices"

	"banyan/server/internal/timeseries/history/archive/codec"
)

const (
	// An interval is learnt from learnFrom distances between readings. At the start of a series,
	// minDistances are enough.
	learnFrom, minDistances = 16, 3
	// minInterval is a second, less jitter. Faster readings come in bursts.
	minInterval = 800
)

// rhythm is the interval of readings, and their largest deviation from it. The zero value means irregular.
type rhythm struct{ interval, jitter int64 }

// learn finds the interval that most distances equal or are multiples of. It sorts distances.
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

// fit counts the distances that match the interval (singles) and that match any multiple of it,
// within a fifth of the interval.
func fit(distances []int64, interval int64) (r rhythm, singles, multiples int) {
	r.interval = interval
	for _, d := range distances {
		n := (d + interval/2) / interval
		off := max(d-n*interval, n*interval-d)
		if n == 0 || off > interval/5 {
			continue
		}
		multiples++
		if n == 1 {
			singles++
			r.jitter = max(r.jitter, off)
		}
	}
	return r, singles, multiples
}

// isLate reports whether two readings are so far apart that one is missing between them.
func (r rhythm) isLate(distance int64) bool { return distance > r.interval*3/2 }

// readingsIn returns the indexes of the readings.
func readingsIn(points []codec.Point) []int {
	readings := make([]int, 0, len(points))
	for i, p := range points {
		if p.IsGap() || IsWait(p) {
			continue
		}
		if n := len(readings); n > 0 && points[readings[n-1]].Time == p.Time-1 { // both arrived with the same timestamp
			readings = readings[:n-1]
		}
		readings = append(readings, i)
	}
	return readings
}

// IntervalOf returns the interval with which some points begin, or 0 if they are irregular.
func IntervalOf(points []codec.Point) int64 {
	return (&Question{}).rhythmAt(points, readingsIn(points), 0).interval
}

// shortest returns a lower bound for the intervals of all readings.
func (q *Question) shortest(points []codec.Point, readings []int) rhythm {
	r := rhythm{interval: cmp.Or(q.Interval, q.Usual, codec.EndOfTime)}
	for n := 1; n < len(readings) && q.Interval == Learn; n++ {
		r.interval = min(r.interval, points[readings[n]].Time-points[readings[n-1]].Time)
	}
	return r
}

// rhythmAt returns the rhythm at the nth reading. It looks back, so that later readings do not change
// the answer, and looks ahead only at the start of a series.
func (q *Question) rhythmAt(points []codec.Point, readings []int, n int) rhythm {
	distances := make([]int64, 0, learnFrom)
	for i := max(0, n-learnFrom) + 1; i < len(readings) && len(distances) < learnFrom; i++ {
		distances = append(distances, points[readings[i]].Time-points[readings[i-1]].Time)
	}

	switch q.Interval {
	case None:
		return rhythm{}
	case Learn:
		learnt := learn(distances)
		if q.Usual == 0 || learnt.interval != 0 && learnt.interval <= q.Usual*3/2 {
			return learnt
		}
		if usual, _, multiples := fit(distances, q.Usual); multiples == len(distances) {
			return usual
		}
		return learnt
	}
	r, _, _ := fit(distances, q.Interval)
	return r
}
