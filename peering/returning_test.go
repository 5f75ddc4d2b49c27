package peering

import (
	"testing"
	"time"

	"banyan/model"
)

func TestLinksAreAwaitedWhileOthersReturn(t *testing.T) {
	const timeout = 20 * time.Second
	var r returns
	now := 100 * second
	expect := func(after time.Duration, want bool) {
		t.Helper()
		if now += model.Time(after); r.goOn(now, timeout) != want {
			t.Fatalf("%s after the start, waiting is %v", time.Duration(now-100*second), !want)
		}
	}

	r.begin(now)
	expect(timeout-time.Second, true)
	expect(time.Second, false)

	for time.Duration(now-100*second) < RestartGrace-timeout {
		r.latest.Store(int64(now))
		expect(timeout/2, true)
	}
	r.latest.Store(int64(now + model.Time(timeout)))
	expect(timeout, false)
}
