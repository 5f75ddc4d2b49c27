package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestRestartHidesNoMissedPush(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inNetworkOf(t, "network: one\nnodes: {hq: {}}", func(n *alertNetwork) {
		const down = "backup is down (no-response): nothing was pushed for more than 30m0s"
		n.create("hq", "/devices/backup", "push", "offline_after=30m")
		time.Sleep(18 * time.Minute)
		n.restart("hq")
		n.expect(11*time.Minute, "hq")
		n.expect(3*time.Minute, "hq", down)

		// The time to report after a start is not for a device that was down already.
		n.restart("hq")
		n.expect(5*time.Minute, "hq", down)
	})
}
