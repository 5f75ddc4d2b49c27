package topologies

import (
	"encoding/json"
	"fmt"
	"net/url"
	"os"
	"os/exec"
	"path/filepath"
	"strings"
	"sync"
	"syscall"
	"testing"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

const senderTiers = `network: senders
nodes: {hq: {}, site: {}}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /site}
users:
  site:
    shipper: [{pattern: "/events", right: operate}, {pattern: "/metrics/default", right: operate}]
`

// What the recipes of the manual have in place of the site's address, its CA file and the token.
const (
	recipeAddress = "banyan.example.com:8443"
	recipeCA      = "/etc/ssl/banyan-ca.pem"
	recipeToken   = "YOUR_TOKEN"
)

// senderTrial is a site with /metrics/default, which HQ mounts at /site.
type senderTrial struct {
	*clusterTrial
	address, ca, token string
}

func upSenders(t *testing.T) *senderTrial {
	s := &senderTrial{clusterTrial: upClusters(t, senderTiers)}
	s.address, s.ca = s.state.Nodes["site"].API, filepath.Join(s.n.nodeDir("site"), "ca.pem")
	s.create("site", "/metrics/default", "metrics-receiver", nil)
	s.at("site", "adding a token", func(c *Client) error {
		results, err := c.call(s.Context(), model.MustPath("/users/shipper"), "create_token", map[string]string{"name": "sender"})
		s.token = results["token"]
		return err
	})
	return s
}

// recipe returns the first code block below a heading of the manual, for this site. Further pairs of
// old and new text are replaced first.
func (s *senderTrial) recipe(heading string, pairs ...string) string {
	s.Helper()
	page, err := os.ReadFile("../docs/guides/send-logs-and-metrics.md")
	s.must(err)
	_, section, found := strings.Cut(string(page), "## "+heading+"\n")
	if !found {
		s.Fatalf("the manual has no recipe %q", heading)
	}
	_, block, _ := strings.Cut(strings.Split(section, "```")[1], "\n")
	return strings.NewReplacer(append(pairs, recipeAddress, s.address, recipeCA, s.ca, recipeToken, s.token)...).Replace(block)
}

// start runs a sender until stop is called or the test ends. Its output is logged if the test fails.
func (s *senderTrial) start(program *exec.Cmd) (stop func()) {
	s.Helper()
	var output strings.Builder
	program.Stdout, program.Stderr, program.WaitDelay = &output, &output, 5*time.Second
	s.must(program.Start())
	stop = sync.OnceFunc(func() {
		_ = program.Process.Signal(syscall.SIGTERM)
		defer time.AfterFunc(time.Minute, func() { _ = program.Process.Kill() }).Stop()
		_ = program.Wait()
	})
	s.Cleanup(func() {
		stop()
		if s.Failed() {
			s.Logf("%s:\n%s", program.Path, &output)
		}
	})
	return stop
}

// eventsAtHQ waits until HQ counts exactly so many events.
func (s *senderTrial) eventsAtHQ(filter *apiv1.EventFilter, want uint64) {
	s.Helper()
	s.at("hq", "counting "+filter.String(), func(c *Client) error {
		counted, err := callAPI(s.Context(), c, c.Events.Count, &apiv1.CountRequest{Filter: filter})
		if err == nil && counted.GetTotal() != want {
			err = fmt.Errorf("got %d, want %d", counted.GetTotal(), want)
		}
		return err
	})
}

// valueAtHQ waits until a query at HQ gives one series with a value.
func (s *senderTrial) valueAtHQ(query, want string) {
	s.Helper()
	s.at("hq", query, func(c *Client) error {
		response, err := c.http.PostForm(c.url+"/prometheus/api/v1/query", url.Values{"query": {query}})
		if err != nil {
			return err
		}
		defer response.Body.Close()
		var answer struct {
			Error string
			Data  struct{ Result []struct{ Value [2]any } }
		}
		s.must(json.NewDecoder(response.Body).Decode(&answer))
		if got := answer.Data.Result; len(got) != 1 || got[0].Value[1] != want {
			return fmt.Errorf("got %+v, want %s", answer, want)
		}
		return nil
	})
}
