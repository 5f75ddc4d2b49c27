package paging

import "time"

// Problems that new checks find in the first minutes after an upgrade existed before, so they are
// sent as one message.
const (
	upgradeGroup = "after_upgrade"
	// upgradeWait is as long as a node marks such alerts.
	upgradeWait = 20 * time.Minute
)

// groupOf returns the key of the group in which an entry waits.
func (t *Tracker) groupOf(e *Entry) string {
	if e.Alert.Labels[upgradeGroup] == "summary" && !e.Told() {
		return upgradeGroup
	}
	return t.policy.groupKey(&e.Alert)
}

func (t *Tracker) waitOf(g *group) time.Duration {
	if g.key == upgradeGroup {
		return upgradeWait
	}
	return t.policy.GroupWait
}
