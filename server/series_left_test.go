package server

import (
	"fmt"
	"io"
	"net/http"
	"net/http/httptest"
	"slices"
	"strings"
	"sync/atomic"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/internal/testing/waittest"
	"banyan/server/internal/alerting/alerts"
)

const rulesOnABacklog = `groups: [{name: g, interval: %s, rules: [{record: "queue:backlog", expr: sum without (part) (backlog)},
  {alert: Direct, expr: backlog > 5}, {alert: Recorded, expr: "queue:backlog > 5"}]}]`

// expectWithdrawn waits for the ends of alerts.
func (n *ruleNode) expectWithdrawn(open []*alerts.Alert, reason string) {
	n.t.Helper()
	for _, a := range open {
		waittest.Until(n.t, "the end of "+a.Message, func() bool { _, ended := n.alerts.End(a.ID); return ended })
		if end, _ := n.alerts.End(a.ID); !end.Withdrawn || !strings.Contains(end.Reason, reason) {
			n.t.Errorf("%s ended with %+v", a.Message, end)
		}
	}
}

func (n *ruleNode) awaitRuleAlerts(count int) (open []*alerts.Alert) {
	n.t.Helper()
	waittest.Until(n.t, "the alerts", func() bool {
		open = slices.DeleteFunc(n.alerts.Open(), func(a *alerts.Alert) bool { return a.Labels["alertname"] == "" })
		return len(open) == count
	})
	return open
}

// TestAlertOfASeriesThatLeftItsTargetIsWithdrawn, also just after the target has come up.
func TestAlertOfASeriesThatLeftItsTargetIsWithdrawn(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	var left atomic.Bool
	exporter := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		if _, _ = io.WriteString(w, "backlog{queue=\"print\"} 1\n"); !left.Load() {
			_, _ = io.WriteString(w, "backlog{queue=\"mail\"} 9\n")
		}
	}))
	defer exporter.Close()
	n := &ruleNode{running: startNode(t), rules: fmt.Sprintf(rulesOnABacklog, "1s")}
	createFromText(t, n.Node, "/devices/web", "prometheus", "url="+exporter.URL, "poll_interval=200ms")
	n.importRules()

	open := n.awaitRuleAlerts(2)
	left.Store(true)
	n.expectWithdrawn(open, "is gone")
}

// TestAlertOfAPushedSeriesIsWithdrawnOnlyIfItsTargetIsUp: the sender marks a series stale in both cases.
func TestAlertOfAPushedSeriesIsWithdrawnOnlyIfItsTargetIsUp(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := startRuleNode(t, fmt.Sprintf(rulesOnABacklog, "1m"))
	input := map[string]string{
		`up{job="mq",instance="a"}`: "1 1 1 1 1", `backlog{job="mq",instance="a"}`: "9 9 9 stale _",
		`up{job="mq",instance="b"}`: "1 1 1 0 0", `backlog{job="mq",instance="b"}`: "9 9 9 stale _",
	}
	for range 3 {
		n.step(input)
	}
	healthy := slices.DeleteFunc(n.awaitRuleAlerts(4), func(a *alerts.Alert) bool { return a.Labels["instance"] != "a" })

	n.step(input)
	n.expectWithdrawn(healthy, "no longer reported by its source")
	n.step(input)
	for _, a := range n.awaitRuleAlerts(2) {
		if a.Labels["instance"] != "b" || !a.Unknown {
			t.Errorf("got %+v", a)
		}
	}
}
