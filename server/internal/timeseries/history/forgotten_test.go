package history

import (
	"maps"
	"slices"
	"testing"
)

func TestForgottenSeriesDoNotDisplaceDevices(t *testing.T) {
	f := &formerContexts{unsaved: map[string]bool{}, known: map[string]formerContext{
		"/devices/old": {Removed: 1},
		"/metrics/a":   {Removed: 2, Pushed: &forgottenSeries{}},
		"/metrics/b":   {Removed: 3, Pushed: &forgottenSeries{}},
	}}
	f.trim(false, 1)
	f.trim(true, 1)
	if got := slices.Sorted(maps.Keys(f.known)); !slices.Equal(got, []string{"/devices/old", "/metrics/b"}) || !f.unsaved["/metrics/a"] {
		t.Errorf("the records are %v, and %v are to be saved", got, f.unsaved)
	}
}
