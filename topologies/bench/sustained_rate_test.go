package main

import (
	"testing"
	"time"
)

func TestReportedRateIsHeldInEveryRun(t *testing.T) {
	// It holds 1,000/s. In two runs of three it holds 1,500/s, and its bursts look faster still.
	runs := 0
	var trial trialFunc = func(rate float64, _ time.Duration, _ bool) (seen arrivalStats, _ time.Duration, _ error) {
		seen = arrivalStats{Count: uint64(rate), Rate: 1.2 * rate}
		runs++
		if rate > 1500 || rate > 1000 && runs%3 == 0 {
			seen.Missed = 1
		}
		return seen, time.Second, nil
	}

	r, err := trial.highestSustained(100, time.Second)
	if err != nil || r.rate > 1000 || r.rate < 1000/rateStep {
		t.Errorf("the rate is %.0f/s: %v", r.rate, err)
	}
}
