// Package buckets converts between native histograms and the cumulative buckets in which they are
// stored, and has the naming rules that receivers and queries share. It knows nothing of protocols,
// series or history.
//
// Both bounds of each populated bucket are stored, and no others. A histogram and its scale can
// therefore be restored from the counts of one time, whatever buckets it had before or after.
package buckets

import (
	"cmp"
	"math"
	"slices"
	"strconv"
	"strings"

	"github.com/prometheus/prometheus/model/histogram"
)

const (
	// Max bounds the steps of a histogram. OpenTelemetry's default of 160 buckets for each sign fits.
	Max = 330
	// Unbucketed is the bound above which observations are in no bucket, such as those of NaN.
	Unbucketed = math.MaxFloat64
)

// Form is the kind of a native histogram.
type Form string

// FormOf returns exponential or custom, with -gauge appended if the counts can fall.
func FormOf(h *histogram.FloatHistogram) Form {
	form := Form("exponential")
	if h.UsesCustomBuckets() {
		form = "custom"
	}
	if h.CounterResetHint == histogram.GaugeType {
		form += "-gauge"
	}
	return form
}

// Step is the number of observations up to a bound.
type Step struct{ Bound, Count float64 }

// Steps is a list of steps, sorted by bound. The last bound is +Inf.
type Steps []Step

// FormatBound returns the value of the label le.
func FormatBound(bound float64) string { return strconv.FormatFloat(bound, 'g', -1, 64) }

// Cumulate returns the steps of a histogram. It lowers the scale of an exponential one until there
// are at most Max, which the lowest scale ensures.
func Cumulate(h *histogram.FloatHistogram) Steps {
	if h.UsesCustomBuckets() {
		return customSteps(h)
	}
	for {
		steps := exponentialSteps(h)
		if len(steps) <= Max {
			return steps
		}
		coarser, err := h.CopyToSchema(h.Schema - 1)
		if err != nil {
			return steps
		}
		h = coarser
	}
}

func customSteps(h *histogram.FloatHistogram) Steps {
	steps := make(Steps, len(h.CustomValues)+1)
	for it := h.PositiveBucketIterator(); it.Next(); {
		steps[it.At().Index].Count = it.At().Count
	}

	below := 0.0
	for i, bound := range h.CustomValues {
		below += steps[i].Count
		steps[i] = Step{bound, below}
	}
	steps[len(steps)-1] = Step{math.Inf(1), max(below, h.Count)}
	return steps
}

// Restore is the inverse of Cumulate, without the sum. It returns nil if it finds that steps are missing.
func (s Steps) Restore(form Form) *histogram.FloatHistogram {
	if !s.Valid() {
		return nil
	}

	var h *histogram.FloatHistogram
	layout, gauge := strings.CutSuffix(string(form), "-gauge")
	if layout == "custom" {
		h = s.custom()
	} else if h = s.exponential(); h == nil {
		return nil
	}

	h.Count = s[len(s)-1].Count
	if gauge {
		h.CounterResetHint = histogram.GaugeType
	}
	return h
}

// HidesReset reports whether a bucket has fallen since an earlier time, although the count has not.
func (s Steps) HidesReset(before Steps, form Form) bool {
	if strings.HasSuffix(string(form), "-gauge") || s[len(s)-1].Count < before[len(before)-1].Count {
		return false
	}

	// A change of scale leaves some bounds that both have. What was added below one is also below the next.
	added := 0.0
	for len(s) > 0 && len(before) > 0 {
		switch now, then := s[0], before[0]; {
		case now.Bound < then.Bound:
			s = s[1:]
		case now.Bound > then.Bound:
			before = before[1:]
		case now.Count-then.Count < added:
			return true
		default:
			added = now.Count - then.Count
			s, before = s[1:], before[1:]
		}
	}
	return false
}

// Valid reports whether the bounds rise to +Inf, and the counts never fall.
func (s Steps) Valid() bool {
	last := Step{Bound: math.Inf(-1)}
	for _, step := range s {
		if rises := step.Bound > last.Bound && step.Count >= last.Count; !rises {
			return false
		}
		last = step
	}
	return math.IsInf(last.Bound, 1) && !math.IsInf(last.Count, 1)
}

func (s Steps) custom() *histogram.FloatHistogram {
	h := &histogram.FloatHistogram{Schema: histogram.CustomBucketsSchema, PositiveSpans: []histogram.Span{{Length: uint32(len(s))}}}
	below := 0.0
	for _, step := range s {
		h.CustomValues = append(h.CustomValues, step.Bound)
		h.PositiveBuckets = append(h.PositiveBuckets, step.Count-below)
		below = step.Count
	}
	h.CustomValues = h.CustomValues[:len(s)-1]
	return h
}

// At returns the count up to any bound. Inside a populated bucket it interpolates, as
// histogram_quantile does for classic buckets.
func (s Steps) At(bound float64) float64 {
	i, found := slices.BinarySearchFunc(s, bound, func(step Step, bound float64) int { return cmp.Compare(step.Bound, bound) })
	var lower Step
	switch {
	case found:
		return s[i].Count
	case i > 0:
		lower = s[i-1]
	case bound <= 0:
		return 0
	}
	return lower.Count + (s[i].Count-lower.Count)*((bound-lower.Bound)/(s[i].Bound-lower.Bound))
}

// Increase returns what a histogram has counted since its previous sample, or since a reset.
func Increase(before, h *histogram.FloatHistogram) Steps {
	if h.DetectReset(before) {
		return Cumulate(h)
	}
	difference, _, _, err := h.Copy().Sub(before)
	if err != nil {
		return Cumulate(h)
	}
	return Cumulate(difference)
}
