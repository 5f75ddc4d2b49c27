package main

import (
	"cmp"
	"math"
	"slices"
	"time"
)

// sample is one metric of one node at one time. Samples from different runs of a process are not
// compared.
type sample struct {
	at          time.Duration // since the start of the soak test
	incarnation int
	value       float64
}

// rule defines when a metric counts as growing. Its growth after the warm-up must exceed both minGrowth
// and share times its median, and most pairs of samples must rise.
type rule struct {
	minGrowth float64
	share     float64
}

// risingShare is the fraction of sample pairs that must rise: noise gives 1/2, and a straight line 1.
// A leak as large as the noise gives 0.85.
const risingShare = 0.75

// trend describes how a metric moved after the warm-up.
type trend struct {
	samples       int
	first, median float64
	last          float64
	perHour       float64 // Theil-Sen: the median slope of all pairs within one run of the process
	rising        float64 // share of pairs that grow
	span          time.Duration
	longest       time.Duration // within one run of the process
	grows         bool
}

// dropWarmUp drops the samples before from, and those in the first warmUp after each restart.
func dropWarmUp(samples []sample, from, warmUp time.Duration) []sample {
	started := map[int]time.Duration{}
	var left []sample
	for _, s := range samples {
		if _, known := started[s.incarnation]; !known {
			started[s.incarnation] = s.at
		}
		if s.at >= from && (s.at-started[s.incarnation] >= warmUp || s.incarnation == 0) {
			left = append(left, s)
		}
	}
	return left
}

// maxTrendSamples is the maximum number of samples in a trend, because the number of pairs is quadratic.
const maxTrendSamples = 1500

func trendOf(samples []sample, r rule) trend {
	if skip := (len(samples) + maxTrendSamples - 1) / maxTrendSamples; skip > 1 {
		var thinned []sample
		for i := 0; i < len(samples); i += skip {
			thinned = append(thinned, samples[i])
		}
		samples = thinned
	}
	t := trend{samples: len(samples)}
	if len(samples) < 2 {
		return t
	}
	t.first = samples[0].value
	t.last = samples[len(samples)-1].value
	t.span = samples[len(samples)-1].at - samples[0].at
	var slopes, values []float64
	rising := 0.0
	for i, a := range samples {
		values = append(values, a.value)
		for _, b := range samples[i+1:] {
			if b.incarnation != a.incarnation || b.at == a.at {
				continue
			}
			t.longest = max(t.longest, b.at-a.at)
			slopes = append(slopes, (b.value-a.value)/(b.at-a.at).Hours())
			rising += (1 + float64(cmp.Compare(b.value, a.value))) / 2
		}
	}
	t.median = median(values)
	if len(slopes) == 0 {
		return t
	}
	t.perHour = median(slopes)
	t.rising = rising / float64(len(slopes))
	grown := t.perHour * t.span.Hours()
	t.grows = grown > math.Max(r.minGrowth, r.share*t.median) && t.rising > risingShare
	return t
}

func median(samples []float64) float64 {
	slices.Sort(samples)
	return samples[len(samples)/2]
}
