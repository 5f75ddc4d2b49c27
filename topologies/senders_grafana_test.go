package topologies

import (
	"encoding/json"
	"fmt"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/porttest"
	"banyan/model"
)

const grafanaTiers = `network: grafana
nodes: {hq: {}, region: {}, site: {}}
links:
  - {provider: region, consumer: hq, dials: provider, export: {paths: ["/**"]}, mount: /north}
  - {provider: site, consumer: region, dials: provider, export: {paths: ["/**"]}, mount: /site}
users:
  hq:
    viewer:
      - {pattern: "/north/site/devices/secret/**", right: none}
      - {pattern: "/north/site/**", right: view}
`

// listsAlerts waits until both routes at HQ have exactly these alerts for a user.
func (c *clusterTrial) listsAlerts(user string, want ...string) {
	c.Helper()
	client, err := c.n.Client(c.Context(), "hq", user)
	c.must(err)
	defer client.Close()

	type alerts []struct{ Labels, Annotations map[string]string }
	for _, route := range []string{"alerts", "rules"} {
		c.until(route+" for "+user, func() error {
			response, err := client.http.Get(client.url + "/prometheus/api/v1/" + route)
			c.must(err)
			defer response.Body.Close()
			var answer struct {
				Data struct {
					Alerts alerts
					Groups []struct{ Rules []struct{ Alerts alerts } }
				}
			}
			c.must(json.NewDecoder(response.Body).Decode(&answer))
			all := answer.Data.Alerts
			for _, group := range answer.Data.Groups {
				for _, rule := range group.Rules {
					all = append(all, rule.Alerts...)
				}
			}

			var got []string
			for _, a := range all {
				if a.Labels["node"] != "region" {
					got = append(got, fmt.Sprintf("%s@%s unknown=%v %s", a.Labels["alertname"], a.Labels["node"], a.Annotations["banyan_unknown"] != "", a.Labels["path"]))
				}
			}
			slices.Sort(got)
			if !slices.EqualFunc(got, want, strings.HasPrefix) {
				return fmt.Errorf("got %q", got)
			}
			return nil
		})
	}
}

func TestHeavySenderAlertsOfAllTiersAreListedForGrafana(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	c := upClusters(t, grafanaTiers)
	for _, name := range []string{"gateway", "secret"} {
		c.create("site", "/devices/"+name, "tcp", map[string]model.Value{"address": model.String(porttest.Reserve(t)), "poll_interval": model.Duration(time.Second)})
	}
	for _, node := range []string{"hq", "site"} {
		c.create(node, "/alerts/queue", "alert", map[string]model.Value{
			"alertname": model.String("Queue"), "query": model.String("vector(9) > 5"), "every": model.Duration(time.Second),
		})
	}

	const down = "device-down@site unknown=false /north/site/devices/"
	c.listsAlerts("admin", "Queue@ unknown=false", "Queue@site unknown=false", down+"gateway", down+"secret")
	c.listsAlerts("viewer", "Queue@site unknown=false", down+"gateway")
	c.kill("site", 0)
	c.listsAlerts("viewer", "Queue@site unknown=true", "device-down@site unknown=true")
}
