package topologies

import (
	"encoding/json"
	"errors"
	"fmt"
	"net/http"
	"net/url"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
)

type pastSample struct {
	Time            time.Time
	Quality, Reason string
}

type pastGap struct {
	reason      string
	from, until time.Time
}

// pastOf returns the times of a variable's samples, and the gaps that a sample follows.
func (c *clusterTrial) pastOf(client *Client, address string) (times []time.Time, gaps []pastGap, err error) {
	var past struct{ Samples []pastSample }
	err = c.rest(client, http.MethodGet, "/history"+address+"?limit=40000", "", &past)
	for i, s := range past.Samples {
		if s.Quality != "gap" {
			times = append(times, s.Time)
		} else if i+1 < len(past.Samples) {
			gaps = append(gaps, pastGap{s.Reason, s.Time, past.Samples[i+1].Time})
		}
	}
	return times, gaps, err
}

// checkPast returns why a history is not whole: each sample that was seen earlier must be there, or
// lie in the gap of a failover, which lasts at most 30 s.
func checkPast(times, earlier []time.Time, gaps []pastGap) error {
	for _, g := range gaps {
		if g.reason != "failover" || g.until.Sub(g.from) > 30*time.Second {
			return fmt.Errorf("a gap (%s) lasts %s: %v", g.reason, g.until.Sub(g.from), gaps)
		}
	}
	for i, at := range earlier {
		// A sample has the time of its poll, so the last one before a gap may have been recorded in it.
		inGap := slices.ContainsFunc(gaps, func(g pastGap) bool {
			return at.Before(g.until) && (i+1 == len(earlier) || earlier[i+1].After(g.from))
		})
		if _, found := slices.BinarySearchFunc(times, at, time.Time.Compare); !found && !inGap {
			return fmt.Errorf("the sample of %s is missing, and no gap says so: %v", at, gaps)
		}
	}
	return nil
}

// The leader is killed while it records, CLUSTER_HISTORY_KILLS times. Then a member loses its
// history.db, and has to answer for the whole time.
func TestHeavyHistorySurvivesKilledLeaders(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: killed
nodes:
  site: {members: 3, devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
`)
	var times []time.Time
	var gaps []pastGap
	// whole waits until the leader has recorded for some time, and its history lacks nothing else.
	whole := func(what string, recorded time.Duration, failovers int) {
		until, earlier := time.Now().Add(recorded), times
		c.at("site", what, func(client *Client) (err error) {
			time.Sleep(200 * time.Millisecond)
			if times, gaps, err = c.pastOf(client, "/devices/sim:polls"); err != nil {
				return err
			}
			if len(gaps) > 0 && gaps[0].reason == "node-stopped" { // when the cluster was founded
				gaps = gaps[1:]
			}
			if len(times) == 0 || times[len(times)-1].Before(until) || len(gaps) < failovers {
				return fmt.Errorf("%d samples, and the gaps %v", len(times), gaps)
			}
			return checkPast(times, earlier, gaps)
		})
	}
	kills := trialSize(t, "CLUSTER_HISTORY_KILLS", 3)
	for kill := range kills {
		leader := c.whole("site")
		whole("all members are back", 5*time.Second, kill)
		c.kill("site", leader)
		whole("the former leader is down", 0, 1)
		t.Logf("kill %d lacks %s", kill+1, gaps[len(gaps)-1].until.Sub(gaps[len(gaps)-1].from))
	}

	empty := (c.whole("site") + 1) % 3
	whole("the last leader is back", 3*time.Second, kills)
	c.kill("site", empty)
	for _, suffix := range []string{"", "-wal", "-shm"} {
		c.must(os.RemoveAll(filepath.Join(c.dir("site", empty), "history.db"+suffix)))
	}
	c.transfer("site", empty)
	whole("the emptied member leads", 0, kills)

	c.at("site", "a query names the gaps", func(client *Client) (err error) {
		if _, gaps, err = c.pastOf(client, "/devices/sim:polls"); err != nil {
			return err
		}
		warnings, err := c.warningsOf(client, `count_over_time(polls{path="/devices/sim"}[1h])`)
		for _, g := range gaps {
			if err == nil && g.reason == "failover" && !strings.Contains(warnings, g.from.UTC().Format("2006-01-02T15:04:05")) {
				err = fmt.Errorf("the warnings %q do not name the gap of %s", warnings, g.from)
			}
		}
		return err
	})
	for _, g := range gaps {
		t.Logf("in the end: %s for %s", g.reason, g.until.Sub(g.from))
	}
}

func (c *clusterTrial) warningsOf(client *Client, query string) (string, error) {
	request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, client.url+"/prometheus/api/v1/query?query="+url.QueryEscape(query), nil)
	c.must(err)
	response, err := client.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	var answer struct{ Warnings []string }
	err = json.NewDecoder(response.Body).Decode(&answer)
	return strings.Join(answer.Warnings, "; "), err
}

func TestHeavyClusterThatLosesAllHistoryNamesTheGap(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: emptied
nodes:
  site: {members: 3, devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
`)
	c.whole("site")
	for member := range 3 {
		c.kill("site", member)
	}
	for member := range 3 {
		for _, suffix := range []string{"", "-wal", "-shm"} {
			c.must(os.RemoveAll(filepath.Join(c.dir("site", member), "history.db"+suffix)))
		}
	}
	c.whole("site")
	c.at("site", "a query names the loss", func(client *Client) error {
		warnings, err := c.warningsOf(client, `count_over_time(polls{path="/devices/sim"}[1h])`)
		if err == nil && !strings.Contains(warnings, "(lost)") {
			err = fmt.Errorf("the warnings are %q", warnings)
		}
		return err
	})
}

func TestHeavyClusterReplacesOrReportsAMissingFile(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: damaged
nodes:
  site: {members: 3, devices: {/devices/sim: {kind: simulator, points: 60, poll_interval: 200ms}}}
`)
	policies := 0
	filesOfBlocks := func() (first [3]string) {
		c.until("each member has a file of blocks", func() error {
			policies++ // a change of history's settings starts a compaction
			c.create("site", fmt.Sprint("/history/p", policies), "history-policy", map[string]model.Value{"paths": model.String("/none")})
			time.Sleep(2 * time.Second)
			for i := range first {
				files, _ := filepath.Glob(filepath.Join(c.dir("site", i), "history.db-blocks", "*.seg"))
				if len(files) == 0 {
					return errors.New("one has none")
				}
				first[i] = files[0]
			}
			return nil
		})
		time.Sleep(time.Second) // until the files are committed
		return first
	}

	follower := (c.whole("site") + 1) % 3
	lost := filesOfBlocks()[follower]
	c.kill("site", follower)
	c.must(os.Remove(lost))
	c.whole("site")
	c.until("the follower has repaired itself", func() error {
		log, _ := os.ReadFile(c.logFile("site", follower))
		if !strings.Contains(string(log), "replaced from another member; check the disk: file="+filepath.Base(lost)) {
			return errors.New("its log does not say so")
		}
		return nil
	})
	c.reads("site", "/system:history_limited", func(text string) bool { return text == "" })

	// No member can supply the others, so the leader reports what its followers lack.
	files := filesOfBlocks()
	for i, file := range files {
		c.kill("site", i)
		c.must(os.Remove(file))
	}
	follower = (c.whole("site") + 1) % 3
	c.reads("site", "/system:history_limited", containing(filepath.Base(files[follower])))
}
