package main

import (
	"errors"
	"fmt"
	"os"
	"time"
)

const (
	// maxOffers bounds how many rates are tried in each phase of highestSustained.
	maxOffers = 10
	// sustainedRuns is how many runs in a row must sustain a rate, and how many measure latency.
	sustainedRuns = 5
	// sustainedShare is how much of an offered rate must arrive while it is offered.
	sustainedShare = 0.9
	// rateStep is the precision of the search.
	rateStep = 1.1
)

// trialFunc offers a rate for some time, and returns what arrived and the CPU time of all processes.
type trialFunc func(rate float64, lasts time.Duration, latency bool) (arrivalStats, time.Duration, error)

// try offers a rate once. The result is zero if the rate was not sustained.
func (trial trialFunc) try(rate float64, duration time.Duration) (result, error) {
	seen, used, err := trial(rate, duration, false)
	if err != nil {
		return result{}, err
	}

	// Arrivals come in bursts, so their rate can seem higher than what was offered.
	r := result{rate: min(seen.Rate, rate), cpu: used / time.Duration(max(1, seen.Count))}
	fmt.Fprintf(os.Stderr, "  offered %.0f/s: %.0f/s, %d missed, %d ns of CPU time each\n", rate, seen.Rate, seen.Missed, r.cpu.Nanoseconds())
	if seen.Missed > 0 || r.rate < sustainedShare*rate {
		return result{}, nil
	}
	return r, nil
}

// highestSustained returns the medians of sustainedRuns runs at the highest rate that is sustained in
// all of them.
func (trial trialFunc) highestSustained(from float64, duration time.Duration) (result, error) {
	rate, err := trial.search(from, duration)
	for offer := 0; offer < maxOffers && rate > 0 && err == nil; offer++ {
		var rates, cpus []float64
		for len(rates) < sustainedRuns {
			var r result
			if r, err = trial.try(rate, duration); r.rate == 0 {
				break
			}
			rates = append(rates, r.rate)
			cpus = append(cpus, float64(r.cpu))
		}

		if len(rates) == sustainedRuns {
			return result{rate: median(rates), cpu: time.Duration(median(cpus))}, nil
		}
		rate /= rateStep
	}
	return result{}, errors.Join(err, errors.New("no rate was held"))
}

// search finds the highest rate that is sustained once: in large steps, then by bisection.
func (trial trialFunc) search(rate float64, duration time.Duration) (passed float64, err error) {
	failed := 0.0
	for offer := 0; offer < maxOffers && (failed == 0 || failed > rateStep*passed); offer++ {
		r, err := trial.try(rate, duration)
		if err != nil {
			return 0, err
		}
		if r.rate > 0 {
			passed = rate
		} else {
			failed = rate
		}

		rate = (passed + failed) / 2
		if failed == 0 {
			rate = 2 * passed
		}
	}
	return passed, nil
}

// latency returns the medians of the percentiles of sustainedRuns runs at 1,000 updates a second.
func (trial trialFunc) latency() (p50, p99 float64, err error) {
	var p50s, p99s []float64
	for range sustainedRuns {
		seen, _, err := trial(1000, 3*time.Second, true)
		if err != nil {
			return 0, 0, err
		}
		p50s = append(p50s, seen.P50)
		p99s = append(p99s, seen.P99)
	}
	return median(p50s), median(p99s), nil
}
