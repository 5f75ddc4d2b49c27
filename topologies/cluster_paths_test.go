package topologies

import (
	"errors"
	"fmt"
	"io"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/failover"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"
)

// tolerates waits until the API and the metrics of hq have a tolerance, and the metrics a line.
func (c *clusterTrial) tolerates(want, metric string) {
	c.Helper()
	c.at("hq", "a tolerance of "+want, func(client *Client) error {
		status, err := client.call(c.Context(), systemPath, "cluster_status", nil)
		if err != nil || status["tolerance"] != want {
			return errors.Join(err, fmt.Errorf("%v", status))
		}
		metrics, err := c.metricsAt(client)
		if err != nil || !strings.Contains(metrics, "banyan_cluster_fault_tolerance "+want+"\n") || !strings.Contains(metrics, metric+"\n") {
			return errors.Join(err, errors.New("the metrics differ"))
		}
		return nil
	})
}

func (c *clusterTrial) metricsAt(client *Client) (string, error) {
	request, err := http.NewRequestWithContext(c.Context(), http.MethodGet, client.url+"/metrics", nil)
	c.must(err)
	request.Header.Set("Authorization", "Bearer "+c.tokens["hq"])
	response, err := client.http.Do(request)
	if err != nil {
		return "", err
	}
	defer response.Body.Close()
	raw, err := io.ReadAll(response.Body)
	return string(raw), err
}

func TestHeavyClusterReportsMissingPaths(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, threeMembers)
	c.transfer("hq", 0)
	c.cut("hq", 1, 2)
	c.tolerates("0", `banyan_cluster_path_missing{member="m2",to="m3"} 1`)
	if alert := c.alert("/alerts/cluster-degraded"); !strings.Contains(alert.Message, "member m2 cannot reach m3") {
		t.Errorf("the alert says %q", alert.Message)
	}

	c.cut("hq", 1)
	c.tolerates("1", `banyan_cluster_path_missing{member="m2",to="m3"} 0`)
	c.reads("hq", "/system:cluster_problem", func(text string) bool { return text == "" })

	// Gossip still hears of a member that is cut from the leader alone.
	c.transfer("hq", 0)
	c.cut("hq", 0, 1)
	c.reads("hq", "/system:cluster_problem", containing(" runs, but not every member can reach it; "))
}

func TestHeavyClusterProbeLeavesAMemberThatIsCutOff(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, `
network: minority
nodes:
  hq: {members: 3}
  berlin: {devices: {/devices/sim: {kind: simulator, poll_interval: 200ms}}}
links:
  - {provider: berlin, consumer: hq, dials: provider, export: {paths: ["/devices/**"], right: view}, mount: /berlin}
`)
	members := c.state.Nodes["hq"].processes()
	c.at("berlin", "setting one address", func(client *Client) error {
		return client.set(t.Context(), model.MustPath("/links/hq"), "addresses", model.String(members[0].Links))
	})
	c.reads("berlin", "/links/hq:peer_members", containing(members[2].Links))

	// The probe dials m1 first, which is the leader in one round and a follower in the other.
	for leader := range 2 {
		c.transfer("hq", leader)
		c.kill("berlin", 0)
		c.revive("berlin")
		c.polled("hq", "/berlin/devices/sim", time.Now())

		c.cut("hq", 0, 1, 2)
		c.cut("hq", 1, 0)
		c.cut("hq", 2, 0)
		cut := time.Now()
		c.survey("a leader of the majority", 1, func(all []failover.MemberStatus) bool {
			return all[0].Role != failover.RoleLeader && slices.Contains([]int{1, 2}, leaderIn(all))
		})
		c.pollsThrough(1, time.Now().Add(time.Second))
		t.Logf("with %s as the leader, values arrived again after %s", memberName(leader), time.Since(cut).Round(time.Second))

		minority := c.clientAt("hq", 0)
		c.answers(minority, "/api/v1/alerts", http.StatusServiceUnavailable, "may be serving")
		minority.Close()
		for i := range members {
			c.cut("hq", i)
		}
	}
}

// pollsThrough waits until one member of hq serves a value that berlin produced after a moment.
func (c *clusterTrial) pollsThrough(index int, after time.Time) {
	c.Helper()
	client := c.clientAt("hq", index)
	defer client.Close()
	c.until("a new value through "+memberName(index), func() error {
		r, err := callAPI(c.Context(), client, client.Tree.Get, &apiv1.GetRequest{Address: "/berlin/devices/sim:polls"})
		if at, _ := model.ParseTime(r.GetTime()); err != nil || r.GetQuality() != "good" || at.Std().Before(after) {
			return errors.Join(err, fmt.Errorf("%v", r))
		}
		return nil
	})
}
