package tally

import "time"

// Mean is the mean weighted by time of one step.
type Mean struct {
	Value  float64
	Held   time.Duration // for how long a value was known; without any there is no mean
	Doubts Doubts        // Partial or Estimated
}

// Means weighs each value by how long it held. Times must not go back.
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

// Summary adds the mean of a period during a part of which values held. A step that has only some
// of the period gets its share, as an estimate.
func (m *Means) Summary(of Period, mean float64, held time.Duration, estimated bool) {
	var doubts Doubts
	if estimated {
		doubts = Estimated
	}
	m.add(of, mean, float64(held)/float64(of.Length()), doubts, Estimated)
}

func (m *Means) add(of Period, value, share float64, doubts, ifCut Doubts) {
	if m.sums == nil {
		m.sums = make([]Mean, len(m.Steps))
	}
	for i, overlap := range overlaps(m.Steps, of) {
		sum := &m.sums[i]
		if sum.Doubts |= doubts; overlap < of.Length() {
			sum.Doubts |= ifCut
		}
		if share < 1 {
			overlap = time.Duration(float64(overlap) * share)
		}
		sum.Value, sum.Held = sum.Value+value*overlap.Seconds(), sum.Held+overlap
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
