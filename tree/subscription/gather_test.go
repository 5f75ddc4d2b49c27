package subscription

import (
	"testing"
	"time"

	"banyan/model"
)

// The follower pauses once before the next batch only if large batches arrive in quick succession.
// Light traffic and rare large batches cause no delay.
func TestOnlyManySamplesAreGathered(t *testing.T) {
	f := newFixture(t)
	f.put("/a")
	follower := NewView(f.tree, model.Root, part{}).NewFollower(Start{})
	defer follower.Close()
	f.drain(follower)
	now := model.TimeOf(time.Unix(1_000_000, 0))
	for i, c := range []struct {
		after   time.Duration
		samples int
		waits   bool
	}{
		{0, 2_000, false}, // the first after a quiet time
		{time.Millisecond, 1, false},
		{time.Microsecond, gatherFrom - 1, false},
		{time.Microsecond, gatherFrom, true},
		{time.Millisecond, 2_000, true},
		{10 * time.Millisecond, 2_000, false},
		{10 * time.Millisecond, 2_000, false},
		{time.Millisecond, 2_000, true},
	} {
		now += model.Time(c.after)
		follower.Advance(now)
		f.publish("/a", "load", c.samples)
		f.drain(follower)
		if first, second := follower.Gather(), follower.Gather(); (first > 0) != c.waits || second > 0 {
			t.Errorf("%d: after %d samples it waits for %s, and then for %s", i, c.samples, first, second)
		}
	}
}
