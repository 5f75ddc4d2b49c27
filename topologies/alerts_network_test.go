package topologies

import (
	"context"
	"fmt"
	"strings"
	"testing"
	"testing/synctest"
	"time"

	"banyan/proto/apiv1"
)

const alertTiers = `
network: alerts
nodes:
  hq: {}
  north: {}
  berlin:
    devices:
      /devices/sim: {kind: simulator, poll_interval: 2s}
%s
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: configure}, mount: /regions/north, events: none}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: configure}, mount: /sites/berlin, events: none}
users:
  berlin:
    carol: [{pattern: "/alerts/**", right: configure}, {pattern: "/devices/sim/**", right: view}]
  hq:
    viewer: [{pattern: "/**", right: view}]
    partial: [{pattern: "/regions/north/sites/berlin/devices/hidden/**", right: none}, {pattern: "/**", right: view}]
    local: [{pattern: "/regions/north/sites/berlin/**", right: operate}]
    unlinked: [{pattern: "/regions/north/links/**", right: none}, {pattern: "/**", right: view}]
    stranger: [{pattern: "/devices/**", right: operate}]
`

const berlinAtHQ = "/regions/north/sites/berlin"

// alertNetwork is three tiers in fake time. A place is a node's name, or USER@NODE.
type alertNetwork struct {
	*testing.T
	*Simulation
	clients map[string]*Client
}

// inAlertNetwork runs f. devices are further lines of berlin's devices.
func inAlertNetwork(t *testing.T, devices string, f func(n *alertNetwork)) {
	t.Helper()
	inNetworkOf(t, fmt.Sprintf(alertTiers, devices), f)
}

// inNetworkOf runs f in another topology.
func inNetworkOf(t *testing.T, topology string, f func(n *alertNetwork)) {
	t.Helper()
	synctest.Test(t, func(t *testing.T) {
		time.Sleep(time.Until(time.Date(2026, 1, 2, 3, 4, 5, 0, time.UTC)))
		n := &alertNetwork{t, simulate(t, topology), map[string]*Client{}}
		defer func() {
			for _, c := range n.clients {
				c.Close()
			}
			if err := n.Close(); err != nil {
				t.Error(err)
			}
		}()
		time.Sleep(5 * time.Second)
		f(n)
	})
}

func (n *alertNetwork) must(err error) {
	n.Helper()
	if err != nil {
		n.Fatal(err)
	}
}

func (n *alertNetwork) at(place string) *Client {
	n.Helper()
	if n.clients[place] == nil {
		user, node, named := strings.Cut(place, "@")
		if !named {
			user, node = "admin", place
		}
		c, err := n.Client(context.Background(), node, user)
		n.must(err)
		n.clients[place] = c
	}
	return n.clients[place]
}

func (n *alertNetwork) restart(node string) {
	n.Helper()
	n.restartAfter(node, 0)
}

// signOut drops the clients of a node, whose sessions do not outlast a restart or a long wait.
func (n *alertNetwork) signOut(node string) {
	for place, c := range n.clients {
		if strings.HasSuffix(place, node) {
			c.Close()
			delete(n.clients, place)
		}
	}
}

func (n *alertNetwork) restartAfter(node string, downtime time.Duration) {
	n.Helper()
	n.signOut(node)
	n.must(n.Kill(node))
	time.Sleep(downtime)
	n.must(n.Restart(node))
}

func (n *alertNetwork) create(place, path, kind string, settings ...string) {
	n.Helper()
	q := &apiv1.CreateRequest{Path: path, Kind: kind, Texts: map[string]string{}}
	for _, s := range settings {
		name, text, _ := strings.Cut(s, "=")
		q.Texts[name] = text
	}
	_, err := n.at(place).Tree.Create(context.Background(), q)
	n.must(err)
}

func (n *alertNetwork) set(place, address, text string) {
	n.Helper()
	_, err := n.at(place).Tree.Set(context.Background(), &apiv1.SetRequest{Address: address, Text: text})
	n.must(err)
}

func (n *alertNetwork) get(place, address string) any {
	n.Helper()
	r, err := n.at(place).Tree.Get(context.Background(), &apiv1.GetRequest{Address: address})
	n.must(err)
	return r.GetValue().AsInterface()
}

func (n *alertNetwork) emit(log, path, source, message string) {
	n.Helper()
	q := &apiv1.AppendRequest{Log: log, Path: path, Events: []*apiv1.Event{{Source: source, Message: message, Severity: "error"}}}
	_, err := n.at("berlin").Events.Append(context.Background(), q)
	n.must(err)
}

func (n *alertNetwork) alerts(place string) []*apiv1.Alert {
	n.Helper()
	var all []*apiv1.Alert
	for q := (&apiv1.ListAlertsRequest{Limit: 2}); ; {
		page, err := n.at(place).Alerts.ListAlerts(context.Background(), q)
		n.must(err)
		if all, q.After = append(all, page.GetAlerts()...), page.GetNext(); q.GetAfter() == "" {
			return all
		}
	}
}

func (n *alertNetwork) act(place string, q *apiv1.ActOnAlertRequest) (*apiv1.ActOnAlertResponse, error) {
	return n.at(place).Alerts.ActOnAlert(context.Background(), q)
}

// summary is an alert's message followed by what is remarkable about it.
func summary(a *apiv1.Alert) string {
	text := a.GetMessage()
	for _, note := range []struct {
		applies bool
		text    string
	}{
		{!a.GetActive(), "cleared"}, {a.GetUnknown(), "unknown"}, {a.GetSuppressed() != "", a.GetSuppressed()}, {a.GetAcknowledged(), a.GetAcknowledgedBy()},
		{len(a.GetPending()) > 0, "pending"}, {a.GetAffected() > 0, fmt.Sprint("affects ", a.GetAffected())}, {a.GetCount() > 1, fmt.Sprint(a.GetCount(), " times")},
	} {
		if note.applies {
			text += " [" + note.text + "]"
		}
	}
	return text
}

// expect lets time pass, and compares the open alerts of a place with summaries.
func (n *alertNetwork) expect(after time.Duration, place string, want ...string) []*apiv1.Alert {
	n.Helper()
	time.Sleep(after)
	alerts := n.alerts(place)
	var got []string
	for _, a := range alerts {
		got = append(got, summary(a))
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		n.Fatalf("%s has\n%s\nwant\n%s", place, strings.Join(got, "\n"), strings.Join(want, "\n"))
	}
	return alerts
}

// timeline is the entries of an alert, one "kind by via: text" each.
func (n *alertNetwork) timeline(place, id string) string {
	n.Helper()
	found, err := n.at(place).Alerts.GetAlert(context.Background(), &apiv1.GetAlertRequest{Id: id})
	n.must(err)
	var lines []string
	for _, e := range found.GetTimeline() {
		lines = append(lines, strings.Join(strings.Fields(strings.Join([]string{e.GetKind(), e.GetBy(), strings.Join(e.GetVia(), ">"), e.GetText()}, " ")), " "))
	}
	return strings.Join(lines, "; ")
}

// transitions are the events of berlin's alerts.
func (n *alertNetwork) transitions(path string) []*apiv1.Event {
	n.Helper()
	q := &apiv1.ReadRequest{Filter: &apiv1.EventFilter{Path: path, Where: `name.startsWith("alert_")`}, Limit: 1000}
	page, err := n.at("berlin").Events.Read(context.Background(), q)
	n.must(err)
	return page.GetEvents()
}

func (n *alertNetwork) defineHot(place string, more ...string) {
	n.Helper()
	n.create(place, "/alerts/hot", "alert", append([]string{"watch=/devices/*:setpoint", "when=value > 80", "clear=value < 75", "message=hot"}, more...)...)
}
