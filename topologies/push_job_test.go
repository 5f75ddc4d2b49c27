package topologies

import (
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

func TestJobsAlertStaysKnownThroughARestart(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	inAlertNetwork(t, "", func(n *alertNetwork) {
		n.create("berlin", "/devices/backup", "push", "stale_after=20m", "offline_after=0s", "poll_interval=1m")
		n.create("berlin", "/alerts/failed", "alert", "watch=/devices/backup/values:exit_code", "when=value != 0", "message=failed")
		time.Sleep(time.Minute)
		n.push("/devices/backup", `{"exit_code": 3}`)
		id := n.expect(time.Minute, "hq", "failed")[0].GetId()

		n.restart("berlin")
		n.expect(5*time.Minute, "hq", "failed")
		n.set("berlin", "/devices/backup:offline_after", "24h") // that restarts the device
		n.expect(5*time.Minute, "hq", "failed")
		n.omits("the timeline", n.timeline("berlin", id), "unknown")

		n.expect(10*time.Minute, "hq", "failed [unknown]")
		n.push("/devices/backup", `{"exit_code": 0}`)
		n.expect(time.Minute, "hq", "failed [cleared]")
	})
}
