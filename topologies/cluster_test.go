package topologies

import (
	"context"
	"encoding/json"
	"errors"
	"fmt"
	"maps"
	"net/http"
	"os"
	"path/filepath"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// confirmations writes to a node in the background, and remembers what was confirmed.
type confirmations struct {
	folders []model.Path
	events  map[string]string // position of a batch, by the message of its first event
	count   atomic.Int64      // of confirmed events
	stop    func()
}

func (c *clusterTrial) keepWriting(node string, batch int, pause time.Duration) *confirmations {
	ctx, cancel := context.WithCancel(c.Context())
	var work sync.WaitGroup
	done := &confirmations{events: map[string]string{}, stop: func() { cancel(); work.Wait() }}
	c.Cleanup(done.stop)
	work.Go(func() {
		client := c.clientAt(node, -1)
		defer client.Close()
		for i := 0; ctx.Err() == nil; i++ {
			if path := model.MustPath(fmt.Sprint("/written/f", i)); client.create(ctx, path, "folder", "", nil) == nil {
				done.folders = append(done.folders, path)
			}
			q := &apiv1.AppendRequest{Path: "/devices/sim"}
			for j := range batch {
				q.Events = append(q.Events, &apiv1.Event{Name: "trial", Severity: "info", Message: fmt.Sprint(i, ".", j)})
			}
			if kept, err := callAPI(ctx, client, client.Events.Append, q); err == nil {
				done.events[q.Events[0].GetMessage()] = kept.GetPosition()
				done.count.Add(int64(batch))
			}
			sleep(ctx, pause)
		}
	})
	return done
}

// eventsAt returns the positions of the trial's events by message. One that is there twice fails the test.
func (c *clusterTrial) eventsAt(node string) map[string]string {
	positions := map[string]string{}
	for q := (&apiv1.ReadRequest{Filter: &apiv1.EventFilter{Name: "trial"}, Limit: 1000}); ; {
		var page *apiv1.ReadResponse
		c.at(node, "reading events", func(client *Client) (err error) {
			page, err = callAPI(c.Context(), client, client.Events.Read, q)
			return err
		})
		for _, e := range page.GetEvents() {
			if before, twice := positions[e.GetMessage()]; twice {
				c.Fatalf("%s has event %s at %s and at %s", node, e.GetMessage(), before, e.GetPosition())
			}
			positions[e.GetMessage()] = e.GetPosition()
		}
		if q.After = page.GetCursor(); q.After == "" {
			return positions
		}
	}
}

// hasAll stops the writer, checks that the node has all that it confirmed, and returns its events.
func (c *clusterTrial) hasAll(node string, done *confirmations) map[string]string {
	done.stop()
	events := c.eventsAt(node)
	for message, position := range done.events {
		if events[message] != position {
			c.Errorf("event %s was confirmed at %s, and is now at %q", message, position, events[message])
		}
	}
	if len(done.folders) == 0 || int64(len(events)) < done.count.Load() {
		c.Errorf("%d folders and %d events were confirmed, and there are %d events", len(done.folders), done.count.Load(), len(events))
	}
	c.hasFolders(node, done)
	return events
}

func (c *clusterTrial) hasFolders(node string, done *confirmations) {
	c.at(node, "reading folders", func(client *Client) error {
		for _, path := range done.folders {
			if _, there, err := client.lookup(c.Context(), path); err != nil {
				return err
			} else if !there {
				c.Fatalf("%s was confirmed, and is gone", path)
			}
		}
		return nil
	})
}

func (c *clusterTrial) get(node, address string) (reading *apiv1.Reading) {
	c.Helper()
	c.at(node, "reading "+address, func(client *Client) (err error) {
		if reading, err = callAPI(c.Context(), client, client.Tree.Get, &apiv1.GetRequest{Address: address}); model.KindOf(err) == model.KindNotFound {
			c.Fatalf("%s is gone from %s", address, node)
		}
		return err
	})
	return reading
}

// polled waits for a good value that a device produced after a moment.
func (c *clusterTrial) polled(node, device string, after time.Time) {
	c.Helper()
	c.until(device+" at "+node, func() error {
		r := c.get(node, device+":polls")
		if at, _ := model.ParseTime(r.GetTime()); r.GetQuality() != "good" || at.Std().Before(after) {
			return fmt.Errorf("%v", r)
		}
		return nil
	})
}

// copied waits until every member of hq has written a text into one of its mirrors.
func (c *clusterTrial) copied(text string) {
	c.until("copies of the mirrors", func() error {
		for i := range 3 {
			files, _ := filepath.Glob(filepath.Join(c.n.nodeDir(processName("hq", i)), "mirrors", "*"))
			if !slices.ContainsFunc(files, func(name string) bool {
				raw, _ := os.ReadFile(name)
				return strings.Contains(string(raw), text)
			}) {
				return fmt.Errorf("member %d has none", i)
			}
		}
		return nil
	})
}

func TestHeavyClusterSurvivesLeaderKills(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: kills
nodes:
  top: {}
  hq:
    members: 3
    devices:
      /devices/sim: {kind: simulator, poll_interval: 200ms}
      /devices/machine: {kind: host, poll_interval: 1s}
    contexts:
      /alerts/always: {kind: alert, watch: "/devices/sim:polls", when: "value >= 0"}
  berlin: {devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
  hamburg: {devices: {/devices/offline: {kind: simulator}}}
links:
  - {provider: hq, consumer: top, dials: consumer, export: {paths: ["/**"], right: view}, mount: /hq}
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /sites/berlin}
  - {provider: hamburg, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /sites/hamburg}
`)
	c.checkMemberRows()
	c.copied("/devices/offline")
	c.at("top", "the offline site", func(client *Client) error {
		_, err := client.describe(t.Context(), model.MustPath("/hq/sites/hamburg/devices/offline"))
		return err
	})
	c.kill("hamburg", 0)
	ended, alert := c.endedSession(), c.alert("/alerts/always")
	c.at("hq", "acknowledging", func(client *Client) error {
		return c.rest(client, http.MethodPost, "/alerts/"+alert.ID+"/actions", `{"action":"acknowledge"}`, &struct{}{})
	})
	c.at("hq", "rotating the root", func(client *Client) error {
		_, err := client.call(t.Context(), systemPath, "rotate_root", nil)
		return err
	})
	done := c.keepWriting("hq", 10, 30*time.Millisecond)
	var writes, links []time.Duration
	for range trialSize(t, "CLUSTER_KILLS", 6) {
		leader := c.whole("hq")
		killed := time.Now()
		c.kill("hq", leader)
		c.at("hq", "writing", func(client *Client) error {
			return client.set(t.Context(), model.MustPath("/devices/sim"), "timeout", model.Duration(time.Second+time.Duration(len(writes))*time.Millisecond))
		})
		writes = append(writes, time.Since(killed))
		resumed := time.Now()
		c.polled("top", "/hq/devices/sim", resumed)
		c.polled("top", "/hq/sites/berlin/devices/sim", resumed)
		links = append(links, time.Since(killed))
		for node, address := range map[string]string{"hq": "/sites/hamburg/devices/offline:polls", "top": "/hq/sites/hamburg/devices/offline:polls"} {
			if r := c.get(node, address); r.GetQuality() == "good" {
				t.Errorf("the offline site is good at %s: %v", node, r)
			}
		}
		if leader == 0 { // the member that the host device is pinned to
			c.until("the pinned device", func() error {
				if state := c.get("hq", "/devices/machine:state"); valueOf(state).Text() != "disabled" {
					return fmt.Errorf("%v", state)
				}
				return nil
			})
		}
	}
	c.whole("hq")
	c.kill("hq", 0, 1, 2)
	c.whole("hq")
	c.hasAll("hq", done)
	if now := c.alert("/alerts/always"); now.ID != alert.ID || !now.Acknowledged {
		t.Errorf("the acknowledged alert %s is now %+v", alert.ID, now)
	}
	c.until("the ended session", func() error {
		if _, err := callAPI(t.Context(), ended, ended.Session.Who, &apiv1.WhoRequest{}); model.KindOf(err) != model.KindUnauthenticated {
			return fmt.Errorf("it gets %w", err)
		}
		return nil
	})
	for _, node := range []string{"top", "berlin"} {
		if clone := valueOf(c.get(node, "/links/hq:clone")).Text(); clone != "" {
			t.Errorf("%s: %s", node, clone)
		}
	}
	slices.Sort(writes)
	slices.Sort(links)
	// Only a run by hand is timed, because CI shares its machine.
	if os.Getenv("CLUSTER_KILLS") != "" && slices.Max(links) > 10*time.Second {
		t.Errorf("links took more than 10 s to return: %s", links[len(links)*9/10:])
	}
	t.Logf("%d kills, %d folders and %d events confirmed; first write after %s (median), %s (maximum); values at the top after %s, %s",
		len(writes), len(done.folders), done.count.Load(), writes[len(writes)/2], slices.Max(writes), links[len(links)/2], slices.Max(links))
}

func (c *clusterTrial) checkMemberRows() {
	c.until("a row for each member", func() error {
		status, err := c.n.Status(c.Context())
		members, leaders := 0, 0
		for _, row := range status.Rows {
			if row.Member != "" && row.PID > 0 {
				members++
				if *row.Leader {
					leaders++
				}
			}
		}
		if members != 3 || leaders != 1 {
			return fmt.Errorf("%s%w", status, err)
		}
		return nil
	})
}

func (c *clusterTrial) rest(client *Client, method, path, body string, into any) error {
	ctx, cancel := context.WithTimeout(c.Context(), requestTimeout)
	defer cancel()
	request, err := http.NewRequestWithContext(ctx, method, client.url+"/api/v1"+path, strings.NewReader(body))
	c.must(err)
	request.Header.Set("Content-Type", "application/json")
	response, err := client.http.Do(request)
	if err != nil {
		return err
	}
	defer response.Body.Close()
	if response.StatusCode != http.StatusOK {
		return errors.New(response.Status)
	}
	return json.NewDecoder(response.Body).Decode(into)
}

type openAlert struct {
	ID, Definition, Message string
	Acknowledged            bool
}

// alert waits for an open alert of a definition at hq.
func (c *clusterTrial) alert(definition string) (found openAlert) {
	c.at("hq", "an alert of "+definition, func(client *Client) error {
		var open struct{ Alerts []openAlert }
		err := c.rest(client, http.MethodGet, "/alerts", "", &open)
		for _, found = range open.Alerts {
			if found.Definition == definition {
				return nil
			}
		}
		return errors.Join(err, fmt.Errorf("there are %+v", open.Alerts))
	})
	return found
}

// endedSession is a client of hq that has logged out.
func (c *clusterTrial) endedSession() *Client {
	client := c.clientAt("hq", -1)
	c.Cleanup(client.Close)
	c.until("logging out", func() error {
		client.token.Store(new(c.login("hq")))
		_, err := callAPI(c.Context(), client, client.Session.Logout, &apiv1.LogoutRequest{})
		return err
	})
	return client
}

func TestHeavyClustersCopyEachEventOnce(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: copies
nodes:
  hq: {members: 3}
  site: {members: 3, devices: {/devices/sim: {kind: simulator}}}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /site, events: debug}
`)
	done, total := c.keepWriting("site", 500, 30*time.Millisecond), int64(trialSize(t, "CLUSTER_EVENTS", 200_000))
	for i, node := range []string{"site", "hq", "site", "hq", ""} {
		c.until("events", func() error {
			if count := done.count.Load(); count < total*int64(i+1)/5 {
				return fmt.Errorf("%d were confirmed", count)
			}
			return nil
		})
		if node != "" {
			c.kill(node, c.whole(node))
			c.revive(node)
		}
	}
	sent := c.hasAll("site", done)
	c.at("hq", "copies", func(client *Client) error {
		if here := c.eventsAt("hq"); !maps.Equal(here, sent) {
			time.Sleep(time.Second)
			return fmt.Errorf("%d of %d events have arrived", len(here), len(sent))
		}
		return nil
	})
	t.Logf("%d events", len(sent))
}

func TestHeavyClusterCrashesWhileReplacing(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, "network: crashes\nnodes:\n  hq: {members: 3, devices: {/devices/sim: {kind: simulator}}}\n")
	c.shortenLogs()
	done := c.keepWriting("hq", 10, 30*time.Millisecond)
	c.kill("hq", 2)
	if alert := c.alert("/alerts/cluster-degraded"); !strings.Contains(alert.Message, "member m3 is down") {
		t.Errorf("the alert is %+v", alert)
	}
	c.whole("hq")
	crash := filepath.Join(c.n.Dir(), "crash")
	c.must(os.Mkdir(crash, 0o700))
	for _, step := range []string{
		"member stops replicating", "member removed", "member joined", "member starts replicating", "member caught up", "member starts voting",
		"snapshot copied", "snapshot file received", "snapshot fetched", "snapshot complete",
		"snapshot replaces node.db", "snapshot replaces events", "snapshot replaces alerts", "snapshot recorded", "snapshot log cleared",
	} {
		c.must(os.WriteFile(filepath.Join(crash, step), nil, 0o600))
	}
	reached := func() error {
		if left, _ := os.ReadDir(crash); len(left) > 0 {
			return fmt.Errorf("not reached: %v", left)
		}
		return nil
	}
	// A leader that is deposed in the middle of a step skips its crash, so this may take another round.
	c.until("every crash", func() error {
		c.replace("hq", 2)
		c.whole("hq")
		return reached()
	})
	for _, step := range []string{"snapshot taken", "log compacted"} {
		c.must(os.WriteFile(filepath.Join(crash, step), nil, 0o600))
	}
	c.until("the crashes of compaction", func() error {
		c.revive("hq")
		return reached()
	})
	c.transfer("hq", 2)
	c.hasAll("hq", done)
}
