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
	at   time.Duration // since the start of the soak test
	life int
	of   float64
}

// rule defines when a metric counts as growing. Its growth after the warm-up must exceed both least
// and share times its median, and most pairs of samples must rise.
type rule struct {
	least float64
	share float64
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

// warm drops the samples before from, and those in the first youth after each restart.
func warm(of []sample, from, youth time.Duration) []sample {
	born := map[int]time.Duration{}
	var left []sample
	for _, s := range of {
		if _, known := born[s.life]; !known {
			born[s.life] = s.at
		}
		if s.at >= from && (s.at-born[s.life] >= youth || s.life == 0) {
			left = append(left, s)
		}
	}
	return left
}

// most is the maximum number of samples in a trend, because the number of pairs is quadratic.
const most = 1500

func trendOf(of []sample, r rule) trend {
	if skip := (len(of) + most - 1) / most; skip > 1 {
		var thinned []sample
		for i := 0; i < len(of); i += skip {
			thinned = append(thinned, of[i])
		}
		of = thinned
	}
	t := trend{samples: len(of)}
	if len(of) < 2 {
		return t
	}
	t.first = of[0].of
	t.last = of[len(of)-1].of
	t.span = of[len(of)-1].at - of[0].at
	var slopes, values []float64
	rising := 0.0
	for i, a := range of {
		values = append(values, a.of)
		for _, b := range of[i+1:] {
			if b.life != a.life || b.at == a.at {
				continue
			}
			t.longest = max(t.longest, b.at-a.at)
			slopes = append(slopes, (b.of-a.of)/(b.at-a.at).Hours())
			rising += (1 + float64(cmp.Compare(b.of, a.of))) / 2
		}
	}
	t.median = middle(values)
	if len(slopes) == 0 {
		return t
	}
	t.perHour, t.rising = middle(slopes), rising/float64(len(slopes))
	grown := t.perHour * t.span.Hours()
	t.grows = grown > math.Max(r.least, r.share*t.median) && t.rising > risingShare
	return t
}

func middle(of []float64) float64 {
	slices.Sort(of)
	return of[len(of)/2]
}
