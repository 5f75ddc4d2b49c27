package query

import "math"

// total is the aggregate of some series for each step. The zero total has no series.
type total struct {
	counts []uint32
	values []float64
	errors []float64 // the rounding errors of the sums in values (Neumaier's summation)
}

func (t *total) grow(steps int) {
	if t.counts == nil {
		t.counts = make([]uint32, steps)
		t.values = make([]float64, steps)
		t.errors = make([]float64, steps)
	}
}

// add includes v, the aggregate of count series. As in Prometheus, min and max prefer a number to NaN.
func (t *total) add(operation string, step int, count uint32, v float64) {
	old := t.values[step]
	t.counts[step] += count
	switch {
	case count == 0 || operation == "count":
	case t.counts[step] == count:
		t.values[step] = v
	case operation == "min" || operation == "max":
		newMinimum := operation == "min" && v < old
		newMaximum := operation == "max" && v > old
		if math.IsNaN(old) || newMinimum || newMaximum {
			t.values[step] = v
		}
	default:
		sum := old + v
		t.values[step] = sum
		if math.IsInf(sum, 0) {
			t.errors[step] = 0
		} else if math.Abs(old) >= math.Abs(v) {
			t.errors[step] += (old - sum) + v
		} else {
			t.errors[step] += (v - sum) + old
		}
	}
}

func (t *total) merge(operation string, other *total) {
	if other.counts == nil {
		return
	}
	t.grow(len(other.counts))
	for step, count := range other.counts {
		t.add(operation, step, count, other.values[step])
		t.errors[step] += other.errors[step]
	}
}

// value returns the sum, the minimum or the maximum.
func (t *total) value(step int) float64 {
	if t.errors[step] == 0 {
		return t.values[step]
	}
	return t.values[step] + t.errors[step]
}

func (t *total) result(operation string, step int) float64 {
	switch count := float64(t.counts[step]); {
	case count == 0:
		return staleMarker
	case operation == "count":
		return count
	case math.IsNaN(t.value(step)): // never the NaN that is the stale marker
		return math.NaN()
	case operation == "avg":
		return t.value(step) / count
	}
	return t.value(step)
}
