package topologies

import (
	"testing"
	"time"
)

// A device that restarts lists its ports late. One that then is down has failed, and is not unused.
func TestHeavyWhatWasLearnedOutlastsItsRow(t *testing.T) {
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
