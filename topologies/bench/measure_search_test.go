package main

import "testing"

// TestSearchVerdict: a fast search in few events does not meet the target.
func TestSearchVerdict(t *testing.T) {
	for _, test := range []struct {
		events, missing int
		inTime          bool
		want            string
	}{
		{defaultSearchEvents, 0, true, "no verdict with so few"}, {defaultSearchEvents, 0, false, "no verdict with so few"},
		{targetSearchEvents, 0, true, "met"}, {targetSearchEvents, 0, false, "not met"}, {targetSearchEvents, 1, true, "not met"},
	} {
		if got := (&searchResult{fillStats: fillStats{Events: test.events}, missing: test.missing}).verdict(test.inTime); got != test.want {
			t.Errorf("%+v: %s", test, got)
		}
	}
}
