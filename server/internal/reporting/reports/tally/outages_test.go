package tally

import (
	"slices"
	"testing"
	"time"
)

func TestLatestOutages(t *testing.T) {
	at := func(hour int) time.Time { return time.Date(2026, 1, 1, hour, 0, 0, 0, time.UTC) }
	u := Uptime{Period: Period{at(0), at(8)}, Keep: 2}
	for hour, state := range []State{Down, Up, Down, Unknown, Down, Up, Down, Unknown, Unknown} {
		u.Observe(at(hour), state)
	}
	want := []Outage{{Period{at(2), at(5)}, 2 * time.Hour, true}, {Period{at(6), at(7)}, time.Hour, false}}
	if u.Outages != 3 || !slices.Equal(u.Latest, want) {
		t.Errorf("%d outages, with the latest %#v", u.Outages, u.Latest)
	}
}
