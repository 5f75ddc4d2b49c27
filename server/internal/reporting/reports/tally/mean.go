package tally

import "time"

// Mean is the time-weighted mean of one step.
type Mean struct {
	Value  float64
	Held   time.Duration // for how long a value was known; without any there is no mean
	Doubts Doubts        // Partial or Estimated
}

// Means computes the time-weighted mean of each step. The times of its calls must not decrease.
type Means struct {
	Steps []Period

	sums  []Mean // Value is the sum of values times seconds
	value float64
	since time.Time // zero in a gap
}

// Value records that a value holds from a time on.
func (m *Means) Value(at time.Time, value float64) {
	m.Gap(at)
	m.value, m.since = value, at
}

// Gap records that nothing is known from a time on.
func (m *Means) Gap(at time.Time) {
	if !m.since.IsZero() {
		m.add(Period{m.since, at}, m.value, 1, 0, 0)
	}
	m.since = time.Time{}
}

// Summary adds a rollup: the mean of a period in which values were known for the duration held. A
// step that covers only a part of the period gets its share, marked as an estimate.
func (m *Means) Summary(period Period, mean float64, held time.Duration, estimated bool) {
	var doubts Doubts
	if estimated {
		doubts = Estimated
	}
	m.add(period, mean, float64(held)/float64(period.Length()), doubts, Estimated)
}

func (m *Means) add(period Period, value, share float64, doubts, ifCut Doubts) {
	if m.sums == nil {
		m.sums = make([]Mean, len(m.Steps))
	}
	for i, overlap := range overlaps(m.Steps, period) {
		sum := &m.sums[i]
		sum.Doubts |= doubts
		if overlap < period.Length() {
			sum.Doubts |= ifCut
		}
		if share < 1 {
			overlap = time.Duration(float64(overlap) * share)
		}
		sum.Value = sum.Value + value*overlap.Seconds()
		sum.Held = sum.Held + overlap
	}
}

// Result returns the mean of each step. Call Gap first, at the time where the data ends.
func (m *Means) Result() []Mean {
	means := make([]Mean, len(m.Steps))
	copy(means, m.sums)
	for i := range means {
		if means[i].Held > 0 {
			means[i].Value /= means[i].Held.Seconds()
		}
		if means[i].Held < m.Steps[i].Length() {
			means[i].Doubts |= Partial
		}
	}
	return means
}
