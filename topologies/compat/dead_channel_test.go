package compat

import (
	"net/http/httptest"
	"os"
	"path/filepath"
	"regexp"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
)

// steppingDown is well beyond the 15 s after which a leader would step down. Only waiting can show that
// it stays.
const steppingDown = 35 * time.Second

// TestHeavyDeadChannelsCauseNoElection upgrades a cluster with a working channel, and forgotten ones whose
// receivers are gone for all members. The leader stays during an alarm, and the page arrives once.
func TestHeavyDeadChannelsCauseNoElection(t *testing.T) {
	needs.Time(t)
	release, current := versions(t)
	if !release.isPrevious(t, current) {
		t.Log("only members of the release before work with this one")
		return
	}
	c, pages := upgradeWithDeadChannels(t, release, current)
	time.Sleep(steppingDown)

	if got := c.successors(); len(got) > 0 {
		t.Errorf("the leadership went to %v", got)
	}
	c.await(`^failing `, "get", "/channels/webhook:state")
	pages.await(t, map[string]int{"raised front": 1})
}

// upgradeWithDeadChannels upgrades a new cluster, and raises an alert under its first member.
func upgradeWithDeadChannels(t *testing.T, release, current version) (*cluster, *pager) {
	pages := &pager{counts: map[string]int{}, seen: map[string]bool{}}
	receiver := httptest.NewServer(pages)
	t.Cleanup(receiver.Close)

	c, gone := newCluster(t, release), porttest.Reserve(t)
	c.cli("create", "/channels/ops", "webhook", "url="+receiver.URL)
	c.cli("create", "/channels/webhook", "webhook", "url=http://"+gone)
	c.cli("create", "/channels/alertmanager", "alertmanager", "url=https://"+gone)
	c.cli("create", "/channels/email", "email", "server="+gone, "from=banyan@example.com", "to=ops@example.com")
	c.cli("create", "/routes/ops", "route", "channel=/channels/ops,/channels/webhook,/channels/alertmanager,/channels/email", "definitions=/alerts/door")
	c.cli("create", "/alerts/door", "alert", "log=event", `when=message == "open"`, "message={source}", "severity=critical")

	for _, m := range c.members {
		c.stopMember(m)
		c.startMember(m, current)
		c.lead(c.members[0])
	}
	c.cli("events", "append", "/system", "open", "--source", "front")
	pages.await(t, map[string]int{"raised front": 1})
	return c, pages
}

var stepDownLine = regexp.MustCompile(`cannot deliver notifications.* successor=(\w+)`)

// successors returns the members to which a leader has stepped down for the sake of a channel. It reads
// the logs, because a busy machine can cause other elections.
func (c *cluster) successors() (names []string) {
	logs, _ := filepath.Glob(c.file("log*")) // the pattern is valid
	for _, name := range logs {
		text, err := os.ReadFile(name)
		if err != nil {
			c.t.Fatal(err)
		}
		for _, line := range stepDownLine.FindAllSubmatch(text, -1) {
			names = append(names, string(line[1]))
		}
	}
	return names
}
