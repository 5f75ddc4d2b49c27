package topologies

import (
	"errors"
	"fmt"
	"os"
	"path/filepath"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/server"
)

func TestHeavyClusterResetsALostPassword(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: reset\nnodes:\n  hq: {members: 3}\n")
	reset := func(member int, user, password string) (server.ResetOutcome, error) {
		return server.ResetUser(t.Context(), c.dir("hq", member), server.Reset{User: user, By: "owner"}, password)
	}
	login := func(password string) error {
		client := c.clientAt("hq", -1)
		defer client.Close()
		token, err := client.login(t.Context(), server.AdminName, password)
		c.tokens["hq"] = token
		return err
	}

	follower := (c.whole("hq") + 1) % 3
	if _, err := reset(follower, server.AdminName, "while it runs"); err == nil || !strings.Contains(err.Error(), "is running") {
		t.Fatalf("on a running member: %v", err)
	}

	// With a leader, it takes effect at once, also for a name that is locked out.
	c.kill("hq", follower)
	for range 5 {
		_ = login("a wrong guess")
	}
	if _, err := reset(follower, "admn", "for nobody at all"); model.KindOf(err) != model.KindNotFound {
		t.Fatalf("for an unknown user: %v", err)
	}
	if outcome, err := reset(follower, server.AdminName, "the first password"); err != nil || outcome.Pending {
		t.Fatalf("beside a leader: %+v, %v", outcome, err)
	}
	c.must(login("the first password"))

	// Without one, it waits in the member's directory. That member then starts as a follower.
	c.whole("hq")
	c.kill("hq", 0, 1, 2)
	if outcome, err := reset(2, server.AdminName, "the second password"); err != nil || !outcome.Pending {
		t.Fatalf("without a leader: %+v, %v", outcome, err)
	}
	config := filepath.Join(c.dir("hq", 2), "node.yaml")
	c.must(os.Rename(config, config+".off"))
	c.revive("hq")
	c.until("a leader", func() error { return login("the first password") })
	c.must(os.Rename(config+".off", config))
	c.whole("hq")
	c.until("the reset", func() error {
		if fileSize(filepath.Join(c.dir("hq", 2), "resets.pending")) > 0 {
			return errors.New("it is still pending")
		}
		return nil
	})

	for member := range 3 {
		c.until("the new password", func() error { return login("the second password") })
		c.transfer("hq", member)
	}
	for member := range 2 {
		c.at("hq", "comparing members", func(client *Client) error {
			found, err := client.call(t.Context(), systemPath, "cluster_difference", map[string]string{"member": memberName(member)})
			if err == nil && found["total"] != "0" {
				err = fmt.Errorf("%s differs: %v", memberName(member), found)
			}
			return err
		})
	}
}
