package topologies

import (
	"errors"
	"os"
	"path/filepath"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// TestHeavyClusterHidesWithdrawnDataAfterAFailover gives all members a copy of the mounted tree from
// before a withdrawal, while the site is down.
func TestHeavyClusterHidesWithdrawnDataAfterAFailover(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: withdrawn
nodes: {hq: {members: 3}, berlin: {}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /sites/berlin}
`)
	const devices = "/sites/berlin/devices/"
	c.create("berlin", "/devices/open", "folder", nil)
	c.create("berlin", "/devices/secret", "folder", nil)
	c.create("berlin", "/devices/meter", "simulator", map[string]model.Value{"points": model.Int64(1)})
	hasSetpoint := func() (there bool) {
		c.at("hq", "reading the setpoint", func(client *Client) error {
			_, err := callAPI(t.Context(), client, client.Tree.Get, &apiv1.GetRequest{Address: devices + "meter:setpoint"})
			if there = err == nil; model.KindOf(err) == model.KindNotFound {
				return nil
			}
			return err
		})
		return there
	}
	awaitShown := func(want bool) {
		c.until("the tree at hq", func() error {
			if c.has("hq", devices+"secret") != want || hasSetpoint() != want || !c.has("hq", devices+"meter") {
				return errors.New("not yet")
			}
			return nil
		})
	}
	awaitShown(true)
	time.Sleep(5 * time.Second) // for the follower's copy
	old := t.TempDir()
	c.must(os.CopyFS(old, os.DirFS(filepath.Join(c.dir("hq", (c.whole("hq")+1)%3), "mirrors"))))

	for name, value := range map[string]string{"paths": "/devices/open,/devices/meter", "hide": "setpoint"} {
		c.at("berlin", "narrowing", func(client *Client) error {
			return client.set(t.Context(), model.MustPath("/exports/hq"), name, model.String(value))
		})
	}
	awaitShown(false)
	time.Sleep(2 * time.Second) // for the commit
	c.kill("berlin", 0)
	c.kill("hq", 0, 1, 2)
	for i := range 3 {
		mirrors := filepath.Join(c.dir("hq", i), "mirrors")
		c.must(os.RemoveAll(mirrors))
		c.must(os.CopyFS(mirrors, os.DirFS(old)))
	}

	c.whole("hq")
	if secret, setpoint, open := c.has("hq", devices+"secret"), hasSetpoint(), c.has("hq", devices+"open"); secret || setpoint || !open {
		t.Errorf("the withdrawn context shows: %v, the hidden variable: %v, what is still exported: %v", secret, setpoint, open)
	}
	c.revive("berlin")
	awaitShown(false)
}
