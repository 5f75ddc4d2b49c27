package peering

import (
	"testing"
	"time"

	"banyan/model"
)

func TestRepeatedAnnouncementsHideNoLongOutage(t *testing.T) {
	var g gracePeriods
	now := model.Time(1)
	announce := func(after, want time.Duration) {
		t.Helper()
		now += model.Time(after)
		g.begin(now, RestartGrace)
		if got := g.left(now); got != want {
			t.Fatalf("%s are left, want %s", got, want)
		}
	}

	announce(0, RestartGrace)
	announce(time.Minute, time.Minute) // not extended
	g.end(now)
	announce(0, RestartGrace)
	announce(RestartGrace, RestartGrace)
	announce(RestartGrace, time.Minute) // the rest of the budget
	announce(RestartGrace, 0)

	now += model.Time(graceWindow)
	for range maxGraces {
		announce(time.Minute, RestartGrace)
		g.end(now)
	}
	announce(time.Minute, 0)
}
