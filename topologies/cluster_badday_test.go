package topologies

import (
	"context"
	"errors"
	"fmt"
	"io"
	"math/rand/v2"
	"net/http"
	"os"
	"os/exec"
	"path/filepath"
	"slices"
	"strings"
	"sync/atomic"
	"syscall"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/fault/disk"
	"banyan/internal/testing/needs"
	"banyan/internal/testing/seedtest"
	"banyan/model"
	"banyan/proto/apiv1"
)

// diskTrouble makes a simulated disk hang or sync slowly.
type diskTrouble struct {
	hung atomic.Bool
	sync atomic.Int64 // nanoseconds that an fsync takes
}

func (c *clusterTrial) troubledDisks() []*diskTrouble {
	var all []*diskTrouble
	for _, d := range c.moveToDisks() {
		trouble := &diskTrouble{}
		// The disk is locked meanwhile, so that reads wait too.
		d.Set(disk.Plan{Each: func(step disk.Step) syscall.Errno {
			for trouble.hung.Load() {
				time.Sleep(10 * time.Millisecond)
			}
			if step.Op == disk.OpSync {
				time.Sleep(time.Duration(trouble.sync.Load()))
			}
			return 0
		}})
		c.Cleanup(func() { trouble.hung.Store(false); trouble.sync.Store(0) })
		all = append(all, trouble)
	}
	return all
}

// survey waits until the members, asked with the key of one of them, pass a check.
func (c *clusterTrial) survey(what string, from int, check func([]failover.MemberStatus) bool) (members []failover.MemberStatus) {
	c.Helper()
	c.until(what, func() (err error) {
		if members, err = failover.Survey(c.Context(), c.dir("hq", from)); err != nil || !check(members) {
			return errors.Join(err, fmt.Errorf("%+v", members))
		}
		return nil
	})
	return members
}

func leaderIn(members []failover.MemberStatus) int {
	return slices.IndexFunc(members, func(m failover.MemberStatus) bool { return m.Role == failover.RoleLeader })
}

// setThrough waits until a write through one member is confirmed. It leaves the registers alone.
func (c *clusterTrial) setThrough(index int) {
	client := c.clientAt("hq", index)
	defer client.Close()
	c.until("a write through "+memberName(index), func() error {
		ctx, cancel := context.WithTimeout(c.Context(), 10*time.Second)
		defer cancel()
		return client.set(ctx, model.MustPath("/devices/r0"), "timeout", model.Duration(time.Second+rand.N(time.Second)))
	})
}

// It runs alone, because this process serves the disks.
func TestHeavyClusterIsLinearizableOnBadDisks(t *testing.T) {
	needs.Time(t)
	c := upClusters(t, registerNetwork)
	c.shortenLogs()
	disks := c.troubledDisks()
	c.patience += 2 * time.Minute // a leader waits longer after each resignation
	hang := func(index int) {
		disks[index].hung.Store(true)
		c.survey("another member leads", (index+1)%3, func(members []failover.MemberStatus) bool {
			return members[index].State == failover.StateDiskHung && leaderIn(members) >= 0 && leaderIn(members) != index
		})
		c.setThrough(index) // it still passes its clients on
		disks[index].hung.Store(false)
	}
	slow := func(indexes ...int) {
		for _, i := range indexes {
			disks[i].sync.Store(int64(50*time.Millisecond + durationBelow(seedtest.Rand(t), 300*time.Millisecond)))
		}
		c.holdFault()
		c.holdFault()
		for _, i := range indexes {
			disks[i].sync.Store(0)
		}
	}
	c.checkLinearizable([]func(int){
		hang,
		func(leader int) { slow(leader) },
		func(leader int) { hang((leader + 1) % 3) },
		func(int) { slow(0, 1, 2) },
		func(leader int) { // the leader dies while its successor's disk is slow
			c.kill("hq", leader)
			slow((leader + 1) % 3)
		},
	}, time.Duration(trialSize(t, "CLUSTER_SECONDS", 30))*time.Second)
}

func (c *clusterTrial) copyDir(from, to string) {
	c.must(os.RemoveAll(to))
	if out, err := exec.Command("cp", "-a", from, to).CombinedOutput(); err != nil {
		c.Fatalf("%s: %v", out, err)
	}
}

// reviveExcept starts all members but one.
func (c *clusterTrial) reviveExcept(index int) {
	config := filepath.Join(c.dir("hq", index), "node.yaml")
	c.must(os.Rename(config, config+".off"))
	c.revive("hq")
	c.must(os.Rename(config+".off", config))
}

// foldersOf returns which of some folders a member has, by making it the leader.
func (c *clusterTrial) foldersOf(index int, all []model.Path) (found []model.Path) {
	c.transfer("hq", index)
	c.at("hq", "reading folders", func(client *Client) error {
		found = nil
		for _, path := range all {
			if _, there, err := client.lookup(c.Context(), path); err != nil {
				return err
			} else if there {
				found = append(found, path)
			}
		}
		return nil
	})
	return found
}

// revert takes a snapshot of one member, writes while another is down, cuts the power, and starts
// the members with the snapshot put back, one of them late.
func (c *clusterTrial) revert(reverted, down, late int, write func()) {
	snapshot := filepath.Join(c.TempDir(), "snapshot")
	c.signal("hq", reverted, syscall.SIGSTOP)
	time.Sleep(200 * time.Millisecond) // a signal is not delivered at once
	c.copyDir(c.dir("hq", reverted), snapshot)
	c.signal("hq", reverted, syscall.SIGCONT)
	c.kill("hq", down)
	write()
	c.kill("hq", 0, 1, 2)
	c.copyDir(snapshot, c.dir("hq", reverted))
	c.reviveExcept(late)
	write()
	c.revive("hq")
}

// rebuildDiverged waits for the members to settle, and rebuilds one that reports a difference.
func (c *clusterTrial) rebuildDiverged() (reported bool) {
	members := c.survey("all have caught up or diverged", 0, func(members []failover.MemberStatus) bool {
		return leaderIn(members) >= 0 && !slices.ContainsFunc(members, func(m failover.MemberStatus) bool {
			return m.State != failover.StateDiverged && (m.State != failover.StateUp || m.Behind > 0)
		})
	})
	at := slices.IndexFunc(members, func(m failover.MemberStatus) bool { return m.State == failover.StateDiverged })
	if at < 0 {
		return false
	}
	name := map[string]string{"member": memberName(at)}
	alert := c.alert("/alerts/cluster-diverged")
	if !strings.Contains(alert.Message, "banyan cluster rebuild "+memberName(at)) {
		c.Errorf("the alert is %+v", alert)
	}
	// The answer must get through the member that restarts. Otherwise a retry rebuilds it twice.
	client, replaced := c.clientAt("hq", at), filepath.Join(c.dir("hq", at), failover.ReplacedFolder)
	defer client.Close()
	before, _ := os.ReadDir(replaced)
	c.until("rebuilding", func() error {
		found, err := client.call(c.Context(), systemPath, "cluster_difference", name)
		if err != nil {
			return err
		}
		if found["total"] == "0" {
			c.Errorf("%s has diverged, and shows no difference", memberName(at))
		}
		_, err = client.call(c.Context(), systemPath, "cluster_rebuild", name)
		return err
	})
	c.survey("the rebuild", 0, func(members []failover.MemberStatus) bool { return members[at].State == failover.StateUp })
	if after, _ := os.ReadDir(replaced); len(after) != len(before)+1 {
		c.Errorf("%s has the former files %v, and had %v", memberName(at), after, before)
	}
	c.closes(alert)
	return true
}

// closes acknowledges an alert whose cause is gone, and waits until it is no longer open.
func (c *clusterTrial) closes(alert openAlert) {
	c.at("hq", "the end of the alert", func(client *Client) error {
		var open struct{ Alerts []openAlert }
		err := c.rest(client, http.MethodGet, "/alerts", "", &open)
		at := slices.IndexFunc(open.Alerts, func(a openAlert) bool { return a.ID == alert.ID })
		if at < 0 {
			return err
		}
		if !open.Alerts[at].Acknowledged {
			err = c.rest(client, http.MethodPost, "/alerts/"+alert.ID+"/actions", `{"action":"acknowledge"}`, &struct{}{})
		}
		return errors.Join(err, errors.New("it is open"))
	})
}

func TestHeavyClusterAgreesOrReportsAfterARevert(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, threeMembers)
	c.mayDiverge = true
	random := seedtest.Rand(t)
	var confirmed []model.Path
	write := func() {
		for range 1 + random.IntN(6) {
			path := model.MustPath(fmt.Sprint("/written/f", len(confirmed)))
			c.at("hq", "writing", func(client *Client) error {
				if err := client.create(t.Context(), path, "folder", "", nil); model.KindOf(err) != model.KindExists {
					return err
				}
				return nil
			})
			confirmed = append(confirmed, path)
		}
	}
	lost, reports, rounds := 0, 0, trialSize(t, "CLUSTER_REVERTS", 3)
	for round := range rounds {
		c.whole("hq")
		reverted, down, late := random.IntN(3), random.IntN(3), random.IntN(3)
		harmful := reverted != down && late != reverted && late != down
		if round == 0 { // so that each run has the order that loses writes
			down, late, harmful = (reverted+1)%3, (reverted+2)%3, true
		}
		c.revert(reverted, down, late, write)
		reported := c.rebuildDiverged()
		if reported {
			reports++
		}
		first := c.foldersOf(0, confirmed)
		for i := 1; i < 3; i++ {
			if other := c.foldersOf(i, confirmed); !slices.Equal(first, other) {
				t.Fatalf("round %d: m1 has %v, and %s has %v", round, first, memberName(i), other)
			}
		}
		missing := len(confirmed) - len(first) - lost
		if !harmful && (reported || missing > 0) {
			t.Errorf("round %d: %d writes are lost and a difference is reported (%v), although a majority had every write", round, missing, reported)
		}
		// A follower learns of a commit with the next message, so it may not have applied the last write.
		if missing > 1 && !reported {
			t.Errorf("round %d: %d confirmed writes are lost without a report", round, missing)
		}
		lost += missing
	}
	t.Logf("%d reverts, %d reported; %d of %d confirmed writes were lost", rounds, reports, lost, len(confirmed))
}

func (c *clusterTrial) fetch(client *Client, path string) (status int, body string, err error) {
	request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, client.url+path, nil)
	c.must(err)
	response, err := client.http.Do(request)
	if err != nil {
		return 0, "", err
	}
	defer response.Body.Close()
	raw, err := io.ReadAll(response.Body)
	return response.StatusCode, string(raw), err
}

func (c *clusterTrial) answers(client *Client, path string, status int, text string) {
	c.Helper()
	c.until(path, func() error {
		got, body, err := c.fetch(client, path)
		if err != nil || got != status || !strings.Contains(body, text) {
			return errors.Join(err, fmt.Errorf("%d: %.300s", got, body))
		}
		return nil
	})
}

func TestHeavyClusterWithoutALeaderSaysSo(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, threeMembers)
	c.whole("hq")
	c.kill("hq", 0, 1)
	client := c.clientAt("hq", 2)
	defer client.Close()
	const why = "1 of its 3 voters"
	c.answers(client, "/", http.StatusServiceUnavailable, why)
	c.answers(client, "/healthz", http.StatusServiceUnavailable, "not ok")
	c.answers(client, "/api/v1/alerts", http.StatusServiceUnavailable, `"kind":"unavailable"`)
	c.until("a call", func() error {
		_, err := callAPI(t.Context(), client, client.Session.Who, &apiv1.WhoRequest{})
		if model.KindOf(err) != model.KindUnavailable || !strings.Contains(err.Error(), why) || !strings.Contains(err.Error(), "cluster status --dir") {
			return fmt.Errorf("got %w", err)
		}
		return nil
	})
	members := c.survey("one member", 2, func(members []failover.MemberStatus) bool { return failover.Tolerance(members) == -1 })
	if problem, next := failover.NoLeader(members); !strings.Contains(problem, "1 of 3 voters") || !strings.Contains(next, "start a majority") {
		t.Errorf("%s: %s", problem, next)
	}
	c.whole("hq")
	c.answers(client, "/healthz", http.StatusOK, "ok")
}

func TestHeavySingleNodeWithAHungDiskIsUnhealthy(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: one\nnodes:\n  hq: {}\n")
	client := c.clientAt("hq", 0)
	defer client.Close()
	// Opening a named pipe for writing hangs until somebody reads it.
	probe := filepath.Join(c.dir("hq", 0), "disk.probe")
	c.must(errors.Join(syscall.Mkfifo(probe+".new", 0o600), os.Rename(probe+".new", probe)))
	c.answers(client, "/healthz", http.StatusServiceUnavailable, "not ok")
	if _, metrics, _ := c.fetch(client, "/metrics"); !strings.Contains(metrics, "\nbanyan_healthy 0") {
		t.Error("the metrics say that it is healthy")
	}
	if found, err := client.call(t.Context(), systemPath, "doctor", nil); err != nil || found["state"] != "failed" {
		t.Errorf("the doctor says %v, %v", found, err)
	}
	reader, err := os.OpenFile(probe, os.O_RDWR, 0)
	c.must(err)
	defer reader.Close()
	c.answers(client, "/healthz", http.StatusOK, "ok")
}
