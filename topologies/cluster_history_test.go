package topologies

import (
	"fmt"
	"net/http"
	"regexp"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
)

// The history of a cluster spans its failover, and so does the copy at hq, which outlives the cluster.
func TestHeavyClusterHistoryAcrossAFailover(t *testing.T) {
	needs.Time(t)
	c := upClusters(t, `
network: history
nodes:
  hq:
    contexts:
      /history/copy: {kind: history-copy, paths: "/site/devices/**", variables: polls, every: 200ms}
  site:
    members: 3
    devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}
    contexts:
      /history/copy: {kind: history-copy, variables: polls, every: 200ms}
  probe: {devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /site}
  - {provider: probe, consumer: site, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /probe}
`)
	// shows waits until the qualities at hq, by their first letters, match a pattern. A gap is "_".
	shows := func(what, pattern string, missing int) {
		c.at("hq", what, func(client *Client) error {
			var past struct {
				Samples []struct{ Quality string }
				Missing []struct{ Name string }
			}
			if err := c.rest(client, http.MethodGet, "/history/site/devices/sim:polls", "", &past); err != nil {
				return err
			}
			var letters strings.Builder
			for _, s := range past.Samples {
				letters.WriteByte(strings.Replace(s.Quality, "gap", "_", 1)[0])
			}
			if !regexp.MustCompile(pattern).MatchString(letters.String()) || len(past.Missing) != missing {
				return fmt.Errorf("history is %s, missing %v", &letters, past.Missing)
			}
			return nil
		})
	}
	copied := func(node string) {
		since := time.Now()
		c.at(node, "the copy has caught up", func(client *Client) error {
			var complete struct{ Value time.Time }
			if err := c.rest(client, http.MethodGet, "/values/history/copy:complete_until", "", &complete); err != nil || complete.Value.After(since) {
				return err
			}
			return fmt.Errorf("it is complete until %s", complete.Value)
		})
	}
	shows("the site records", "g{10}$", 0)
	// A leader that is killed in its first seconds may leave nothing for a gap to follow.
	recorded := time.Now()
	c.at("site", "the followers have the first samples", func(client *Client) error {
		members, err := queueCall(client, "/system", "cluster_status")
		if err != nil {
			return err
		}
		states := queueColumn(members, "history_state")
		for i, text := range queueColumn(members, "history_behind") {
			// The figure is rounded, and counts from the leader's last write.
			if lacks, err := time.ParseDuration(text); err != nil || states[i] != "copying" || lacks+2*time.Second > time.Since(recorded) {
				return fmt.Errorf("member %d is %s, and lacks %s", i+1, states[i], text)
			}
		}
		return nil
	})
	copied("hq")
	c.kill("site", c.whole("site"))
	shows("the new leader continues", "g{10}.*_.*g{3}$", 0)
	c.at("hq", "what hq does not copy spans the failover too", func(client *Client) error {
		var past struct{ Samples []struct{ Reason string } }
		if err := c.rest(client, http.MethodGet, "/history/site/devices/sim:state", "", &past); err != nil {
			return err
		}
		i := slices.IndexFunc(past.Samples, func(s struct{ Reason string }) bool { return s.Reason == "failover" })
		if i < 1 || i == len(past.Samples)-1 {
			return fmt.Errorf("history is %v", past.Samples)
		}
		return nil
	})
	copied("site")
	copied("hq")
	c.kill("site", 0, 1, 2)
	shows("the copy outlives the site", "g{10}.*_.*g{3}.*_$", 1)
}
