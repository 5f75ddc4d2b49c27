package main

import (
	"strings"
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
	r := footprintResult{
		siteLoad: siteLoad{window: window{30 * time.Minute}},
		ours:     footprint{probe: usage{written: 2e9}, hq: usage{written: 1e9}},
		day:      virtualDay{probe: 24, hq: 3},
	}
	if probe, hq := r.writes(); probe != 96+24 || hq != 48+3 {
		t.Errorf("the probe writes %v, and HQ %v", probe, hq)
	}

	if _, err := measureFootprint(t.Context(), &options{minutes: 60, switches: 1}); err == nil || !strings.Contains(err.Error(), "hourly") {
		t.Errorf("a window with a compaction in it: %v", err)
	}
}
