package replication

import (
	"testing"

	"banyan/peering"
	"banyan/server/internal/core/router"
)

// After a restart all mounts wait, so waking all for each link would grow with the square of the links.
func TestALinkWakesOnlyItsOwnReplications(t *testing.T) {
	all := []*Copying{
		{Point: router.MountPoint{Link: "berlin"}},
		{Point: router.MountPoint{Link: "oslo"}},
		{Point: router.MountPoint{Link: "berlin", Export: "second"}},
	}
	c := &copies{}
	c.Shown.Store(&all)
	var waits []<-chan struct{}
	for _, r := range all {
		waits = append(waits, r.linked.Next())
	}

	c.Hear("berlin", &peering.Status{State: peering.StateUp, Since: 1})
	for i, r := range all {
		woken := false
		select {
		case <-waits[i]:
			woken = true
		default:
		}
		if woken != (r.Point.Link == "berlin") {
			t.Errorf("%+v: woken is %v", r.Point, woken)
		}
	}
}
