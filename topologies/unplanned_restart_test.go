package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// A site that has dialled in vain waits up to 10 s before it tries again, which is all of the delay of link-down.
func TestSlowReturnAfterACrashPagesNobody(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	r := newTold(t)
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("hq", "/channels/ops", "webhook", "url="+r.URL)
		n.create("hq", "/routes/ops", "route", "channel=/channels/ops")
		time.Sleep(time.Minute)

		n.Cut("north", "hq")
		n.restart("hq")
		time.Sleep(12 * time.Second)
		n.Heal("north", "hq")
		r.expect(n, time.Minute, "")

		n.Cut("north", "hq")
		n.restart("hq")
		time.Sleep(time.Minute)
		n.same("pages for a site that stays away", r.count("raised the link to north is down"), 1)
	})
}
