package main

import (
	"testing"
	"time"
)

func TestOnlyWholePeriodsGetAVerdict(t *testing.T) {
	for minutes, want := range map[float64]string{0: "refused", -10: "refused", 15: "refused", 2: "no verdict, the window is too short", 10: "met", 60: "met"} {
		got := "refused"
		if w, err := windowOf(&options{minutes: minutes}); err == nil {
			got = w.verdict(true)
		}
		if got != want {
			t.Errorf("%v minutes: got %q, want %q", minutes, got, want)
		}
	}
}

func TestHourlyWritesAreCountedOnce(t *testing.T) {
	f := &footprint{probe: usage{written: 2e9}, compaction: 1e9}
	for lasts, want := range map[time.Duration][2]float64{30 * time.Minute: {96 + 24, 96 + 48}, time.Hour: {48, 48}} {
		r := footprintResult{window: window{lasts}}
		if low, high := r.probeWrites(f); [2]float64{low, high} != want {
			t.Errorf("%s: got %v to %v, want %v", lasts, low, high, want)
		}
	}
}
