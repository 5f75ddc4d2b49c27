package server

import (
	"encoding/json"
	"fmt"
	"net/http"
	"net/url"
	"strings"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"

	"github.com/prometheus/prometheus/model/labels"
)

// samplesAt returns the result of a query at a time, in the form of promtool's expectations.
func (n *ruleNode) samplesAt(query string, at int64) []map[string]any {
	n.t.Helper()
	var answer struct {
		Data struct {
			Result []struct {
				Metric map[string]string
				Value  [2]any
			}
		}
	}
	status, body := n.post(fmt.Sprintf("/prometheus/api/v1/query?time=%d&query=%s", at/1000, url.QueryEscape(query)), n.token, "")
	if status != http.StatusOK || json.Unmarshal(body, &answer) != nil {
		n.t.Fatalf("%d %s", status, body)
	}

	samples := []map[string]any{}
	for _, s := range answer.Data.Result {
		samples = append(samples, map[string]any{"labels": labels.FromMap(s.Metric).String(), "value": json.Number(s.Value[1].(string))})
	}
	return samples
}

func TestAlertsSeriesKeepsLabelsAndYieldsToStoredOnes(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startRuleNode(t, `groups: [{name: g, rules: [{alert: Hot, expr: x > 5, for: 1m, labels: {team: heat}}]}]`)
	input := map[string]string{`x{room="a"}`: "6 6 1 6 6 6 6", `ALERTS{alertname="Theirs"}`: "_ _ _ _ _ 1 stale"}
	const query = `count by (alertname, alertstate, room, team) (ALERTS{alertname=~"Hot|Theirs"})`
	expect := func(at int64, want string) {
		t.Helper()
		waittest.Until(t, want, func() bool { return strings.Contains(fmt.Sprint(n.samplesAt(query, at)), want) })
	}

	const firing = `[map[labels:{alertname="Hot", alertstate="firing", room="a", team="heat"} value:1]]`
	n.step(input)
	expect(n.clock.Load(), strings.Replace(firing, "firing", "pending", 1))
	n.step(input)
	first := n.clock.Load()
	expect(first, firing)
	n.step(input)
	expect(n.clock.Load(), "[]")
	n.step(input)
	n.step(input) // the second alert closes the first
	expect(first, firing)

	n.step(input)
	expect(n.clock.Load(), `[map[labels:{alertname="Theirs"} value:1]]`)
	n.step(input)
	expect(n.clock.Load(), "[]")
}
