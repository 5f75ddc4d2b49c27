package topologies

import (
	"crypto/rand"
	"errors"
	"fmt"
	"io/fs"
	"os"
	"path/filepath"
	"strings"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/store/backup"
)

const threeMembers = "network: three\nnodes:\n  hq: {members: 3, devices: {/devices/sim: {kind: simulator}}}\n"

// memberDisk is a simulated disk that is mounted as a member's directory.
type memberDisk struct {
	*disk.Disk
	unmount func() error
}

// moveToDisks stops the members of hq and gives each a simulated disk.
func (c *clusterTrial) moveToDisks() []*memberDisk {
	c.kill("hq", 0, 1, 2)
	seed := seedtest.Seed(c.T)
	var disks []*memberDisk
	for i := range 3 {
		d, dir, aside := &memberDisk{Disk: disk.New(seed + uint64(i))}, c.dir("hq", i), filepath.Join(c.TempDir(), "files")
		c.must(errors.Join(os.Rename(dir, aside), os.Mkdir(dir, 0o700)))
		var err error
		d.unmount, err = d.Mount(dir)
		c.must(err)
		c.Cleanup(func() {
			c.kill("hq", i)
			if d.unmount != nil {
				_ = d.unmount() // the test is over
			}
		})
		c.must(os.CopyFS(dir, os.DirFS(aside)))
		c.must(filepath.WalkDir(dir, func(path string, e fs.DirEntry, err error) error {
			if err != nil {
				return err
			}
			mode := map[bool]fs.FileMode{false: 0o600, true: 0o700}[e.IsDir()]
			file, err := os.Open(path)
			if err != nil {
				return err
			}
			return errors.Join(file.Chmod(mode), file.Sync(), file.Close())
		}))
		disks = append(disks, d)
	}
	return disks
}

// goesOn waits until some more writes have been confirmed.
func (c *clusterTrial) goesOn(done *confirmations, events int64) {
	c.Helper()
	before := done.count.Load()
	c.until("further writes", func() error {
		if count := done.count.Load() - before; count < events {
			return fmt.Errorf("%d events were confirmed", count)
		}
		return nil
	})
}

// The tests with simulated disks run alone, because this process serves the disks.
func TestHeavyClusterSurvivesPowerCuts(t *testing.T) {
	needs.Time(t)
	needs.Root(t)
	c := upClusters(t, threeMembers)
	c.shortenLogs()
	disks := c.moveToDisks()
	c.whole("hq")
	done, cuts := c.keepWriting("hq", 10, 0), trialSize(t, "CLUSTER_CUTS", 3)
	for range cuts {
		c.goesOn(done, 200)
		for _, d := range disks {
			d.PullThePlug()
		}
		c.kill("hq", 0, 1, 2)
		for i, d := range disks {
			err := d.unmount()
			d.unmount = nil
			c.must(err)
			d.Cut()
			d.unmount, err = d.Mount(c.dir("hq", i))
			c.must(err)
		}
		c.whole("hq")
	}
	// Each member's files must have everything, not just the leader's.
	done.stop()
	for i := range disks {
		c.transfer("hq", i)
		c.hasAll("hq", done)
	}
	t.Logf("%d cuts, %d folders and %d events confirmed", cuts, len(done.folders), done.count.Load())
}

func TestHeavyClusterWithAFullDisk(t *testing.T) {
	needs.Time(t)
	c := upClusters(t, threeMembers)
	disks := c.moveToDisks()
	full := c.whole("hq")
	done := c.keepWriting("hq", 100, 0)
	c.goesOn(done, 200)
	disks[full].SetRoom(disks[full].Taken())
	// A service manager would start it again and again.
	for range 2 {
		c.revive("hq")
		c.until("the member stops", func() error {
			if c.state.Nodes["hq"].processes()[full].alive() {
				return errors.New("it runs")
			}
			return nil
		})
		c.goesOn(done, 500)
	}
	if log := logTail(c.logFile("hq", full), 0); !strings.Contains(log, "full") && !strings.Contains(log, "no space") {
		t.Errorf("the member does not say why it stopped:\n%s", log)
	}
	disks[full].SetRoom(0)
	done.stop()
	c.transfer("hq", full)
	c.hasAll("hq", done)
}

func TestHeavyClusterMemberCatchesUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	const eventBytes, batch = 16 << 10, 64 // 1 MiB that cannot be compressed
	c, megabytes := upClusters(t, threeMembers), trialSize(t, "CLUSTER_MEGABYTES", 48)
	c.remove("hq", 2)
	for range megabytes {
		q := &apiv1.AppendRequest{Path: "/devices/sim"}
		for range batch {
			e := &apiv1.Event{Name: "bulk", Severity: "info", Message: "bulk", Raw: make([]byte, eventBytes)}
			_, _ = rand.Read(e.Raw)
			q.Events = append(q.Events, e)
		}
		c.at("hq", "filling", func(client *Client) error {
			_, err := callAPI(t.Context(), client, client.Events.Append, q)
			return err
		})
	}
	count := func() (events uint64) {
		c.at("hq", "counting", func(client *Client) error {
			counted, err := client.Events.Count(t.Context(), &apiv1.CountRequest{Filter: &apiv1.EventFilter{Name: "bulk"}, By: "name", Timeout: "60s"})
			if err != nil || len(counted.GetCounts()) != 1 {
				return errors.Join(err, fmt.Errorf("%v", counted))
			}
			events = counted.GetCounts()[0].GetCount()
			return nil
		})
		return events
	}
	stored, done := count(), c.keepWriting("hq", 10, 30*time.Millisecond)
	c.replace("hq", 2)
	began, before := time.Now(), done.count.Load()
	c.patience += time.Duration(megabytes) * time.Second / 2
	c.whole("hq")
	took, meanwhile := time.Since(began), done.count.Load()-before
	c.transfer("hq", 2)
	c.hasAll("hq", done)
	if here := count(); here != stored || stored < uint64(megabytes*batch) || meanwhile == 0 {
		t.Errorf("the new member has %d of %d events; %d more were confirmed while it caught up", here, stored, meanwhile)
	}
	t.Logf("caught up with %d MiB in %s, while %d events were confirmed", megabytes, took.Round(time.Millisecond), meanwhile)
}

func TestHeavyClusterIsRestoredFromABackup(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: restore
nodes:
  top: {}
  hq: {members: 3, devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
links:
  - {provider: hq, consumer: top, dials: consumer, export: {paths: ["/devices/**"], right: view}, mount: /hq}
`)
	key, err := backup.NewKey()
	c.must(err)
	folder, done := t.TempDir(), c.keepWriting("hq", 10, 30*time.Millisecond)
	c.at("hq", "setting up backups", func(client *Client) error {
		_, err := client.call(t.Context(), systemPath, "set_recovery", map[string]string{"recipient": key.Recipient()})
		return errors.Join(err, client.set(t.Context(), systemPath, "backup_dir", model.String(folder)))
	})
	c.kill("hq", c.whole("hq")) // another member must have the recovery key
	c.goesOn(done, 50)
	done.stop()
	var made map[string]string
	c.at("hq", "backing up", func(client *Client) (err error) {
		made, err = client.call(t.Context(), systemPath, "backup", nil)
		return err
	})

	c.kill("hq", 0, 1, 2)
	for i := range 3 {
		c.must(os.RemoveAll(c.dir("hq", i)))
	}
	first := c.state.Nodes["hq"]
	_, err = backup.Restore(t.Context(), made["file"], backup.Restoring{Dir: c.dir("hq", 0), Key: key, Now: func() model.Time { return model.TimeOf(time.Now()) }})
	c.must(err)
	write(t, filepath.Join(c.dir("hq", 0), "node.yaml"), string(nodeConfig("hq", first)))
	c.until("the restored node", func() error {
		c.revive("hq")
		client := c.clientAt("hq", 0)
		defer client.Close()
		return client.healthy(t.Context())
	})
	c.tokens["hq"] = c.login("hq")
	c.at("hq", "a cluster again", func(client *Client) error {
		if failover.IsMember(c.dir("hq", 0)) {
			return nil
		}
		return errors.Join(c.n.initCluster(t.Context(), client, first), errors.New("not yet"))
	})
	c.replace("hq", 1)
	c.replace("hq", 2)
	c.transfer("hq", 2)
	c.hasFolders("hq", done)
	c.polled("top", "/hq/devices/sim", time.Now())
}
