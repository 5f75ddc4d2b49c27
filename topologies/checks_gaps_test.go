package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// A device that restarts lists its ports late. One that then is down has failed, and is not unused.
func TestHeavyWhatWasLearnedOutlastsItsRow(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		n.expectChecks("hq", "link", "a ok - - default", "b unused - - default")
		r.change(func() { delete(r.rows, "a") })
		n.expect(time.Minute, "hq")
		n.restart("berlin")
		n.expect(time.Minute, "hq")
		n.expectChecks("hq", "link", "a unknown - - default", "b unused - - default")
		r.put("a", rackRow{"down", 20, 0})
		n.expect(time.Minute, "hq", "r1: a is down")
	})
}

func TestHeavyCountThatBeginsAnewResolvesNothing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		r.put("a", rackRow{"up", 20, 500})
		n.expect(20*time.Minute, "hq", "r1: a keeps changing")
		n.must(n.Kill("berlin"))
		r.put("a", rackRow{"up", 20, 100})
		n.restart("berlin")
		n.expect(9*time.Minute, "berlin", "r1: a keeps changing [unknown]")
		n.expect(2*time.Minute, "berlin", "r1: a keeps changing [cleared]")
	})
}

func TestHeavyPortsMayComeUpLateAfterABoot(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inRacks(t, "configure", func(n *alertNetwork, r *rack) {
		booted := time.Now()
		for _, uptime := range []func() time.Duration{func() time.Duration { return time.Since(booted) }, func() time.Duration { return 0 }} {
			r.change(func() { r.uptime, r.rows["a"] = uptime, rackRow{"up", 20, 0} })
			time.Sleep(5 * time.Second)
			r.put("a", rackRow{"down", 20, 0})
			n.expect(170*time.Second, "hq")
			n.expect(20*time.Second, "hq", "r1: a is down")
			n.mustCallChecks("hq", "accept", "path=/devices/r1")
		}
	})
}
