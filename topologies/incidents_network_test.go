package topologies

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/proto/apiv1"
	"banyan/proto/apiv1/apiv1connect"
)

// incidentTiers has two buildings below a district. Kiel exports only its pump.
const incidentTiers = `
network: incidents
nodes:
  hq: {}
  north: {}
  berlin:
    devices:
      /devices/pump: {kind: simulator, poll_interval: 2s, points: 0}
      /devices/vault: {kind: simulator, poll_interval: 2s, points: 0}
  kiel:
    devices:
      /devices/pump: {kind: simulator, poll_interval: 2s, points: 0}
      /devices/vault: {kind: simulator, poll_interval: 2s, points: 0}
links:
  - {provider: north, consumer: hq, dials: provider, export: {paths: ["/**"], right: operate}, mount: /north}
  - {provider: berlin, consumer: north, dials: provider, export: {paths: ["/**"], right: operate}, mount: /berlin}
  - {provider: kiel, consumer: north, dials: provider, export: {paths: ["/devices/pump/**"], right: operate, related: true}, mount: /kiel}
users:
  hq:
    viewer: [{pattern: "/**", right: view}]
    partial: [{pattern: "/north/berlin/devices/vault/**", right: none}, {pattern: "/**", right: operate}]
    plumber: [{pattern: "/north/berlin/devices/pump/**", right: operate, related: true}]
    local: [{pattern: "/north/berlin/**", right: operate}]
`

func inIncidentNetwork(t *testing.T, f func(n *alertNetwork)) {
	t.Parallel()
	inNetworkOf(t, incidentTiers, func(n *alertNetwork) {
		for _, site := range []string{"berlin", "kiel"} { // the input is a setting, so that a restart does not change it
			n.create(site, "/alerts/wet", "alert", "watch=/devices/*:setpoint", "when=settings.step > 80", "message={node} {name} is wet")
		}
		f(n)
	})
}

// flood raises a device's alert, and returns its ID.
func (n *alertNetwork) flood(site, device string) string {
	n.Helper()
	n.set(site, "/devices/"+device+":step", "90")
	time.Sleep(4 * time.Second)
	for _, a := range n.alerts(site) {
		if a.GetPath() == "/devices/"+device {
			return a.GetId()
		}
	}
	n.Fatal("no alert")
	return ""
}

func (n *alertNetwork) drain(site, device string) {
	n.set(site, "/devices/"+device+":step", "1")
	time.Sleep(4 * time.Second)
}

func incidentsOf(c *Client) apiv1connect.IncidentServiceClient {
	return apiv1connect.NewIncidentServiceClient(c.http, c.url)
}

func (n *alertNetwork) openIncident(place string, q *apiv1.OpenIncidentRequest) string {
	n.Helper()
	opened, err := incidentsOf(n.at(place)).OpenIncident(n.Context(), q)
	n.must(err)
	time.Sleep(time.Second)
	return opened.GetIncident().GetId()
}

// tryOn sends "ACTION VALUE; TEXT".
func (n *alertNetwork) tryOn(place, id, line string) error {
	q := &apiv1.ActOnIncidentRequest{Id: id}
	line, q.Text, _ = strings.Cut(line, "; ")
	q.Action, q.Value, _ = strings.Cut(line, " ")
	_, err := incidentsOf(n.at(place)).ActOnIncident(n.Context(), q)
	time.Sleep(time.Second)
	return err
}

func (n *alertNetwork) workOn(place, id string, lines ...string) {
	n.Helper()
	for _, line := range lines {
		n.must(n.tryOn(place, id, line))
	}
}

func (n *alertNetwork) refusedOn(place, id, line, want string) {
	n.Helper()
	n.contains(line, fmt.Sprint(n.tryOn(place, id, line)), want)
}

// lists compares all incidents of a place with "NODE STATE ALERTS: TITLE", and returns their IDs.
func (n *alertNetwork) lists(place string, want ...string) (ids []string) {
	n.Helper()
	var got []string
	for q, more := (&apiv1.ListIncidentsRequest{State: "all", Limit: 1}), true; more; more = q.GetAfter() != "" {
		page, err := incidentsOf(n.at(place)).ListIncidents(n.Context(), q)
		n.must(err)
		for _, in := range page.GetIncidents() {
			got = append(got, fmt.Sprintf("%s %s %d: %s", in.GetNode(), in.GetState(), len(in.GetAlerts()), in.GetTitle()))
			ids = append(ids, in.GetId())
		}
		q.After = page.GetNext()
	}
	if strings.Join(got, "\n") != strings.Join(want, "\n") {
		n.Fatalf("%s has %q, want %q", place, got, want)
	}
	return ids
}

func (n *alertNetwork) incidentAt(place, id string) *apiv1.GetIncidentResponse {
	n.Helper()
	found, err := incidentsOf(n.at(place)).GetIncident(n.Context(), &apiv1.GetIncidentRequest{Id: id})
	n.must(err)
	return found
}

// storyAt is an incident's state and timeline as text.
func (n *alertNetwork) storyAt(place, id string) string {
	n.Helper()
	found := n.incidentAt(place, id)
	in := found.GetIncident()
	text := fmt.Sprintln(in.GetState(), in.GetOwner(), in.GetSeverity(), in.GetAlerts(), in.GetUnknown())
	for _, e := range found.GetTimeline() {
		line := fmt.Sprintln(e.GetWritten(), e.GetArrived(), e.GetBy(), e.GetSummary(), e.GetText(), e.GetOverruled(), e.GetUndelivered())
		if e.GetPending() {
			line += "pending"
		}
		text += strings.Join(strings.Fields(line), " ") + "\n"
	}
	return text
}

// recordsAt is all that a place can read below a path without the incidents API.
func (n *alertNetwork) recordsAt(place, path string) (text string) {
	n.Helper()
	stream, err := n.at(place).Tree.Export(n.Context(), &apiv1.ExportRequest{Path: path})
	n.must(err)
	for stream.Receive() {
		for _, c := range stream.Msg().GetContexts() {
			described, err := n.at(place).Tree.Describe(n.Context(), &apiv1.DescribeRequest{Path: c.GetPath()})
			n.must(err)
			text += described.String()
		}
	}
	n.must(stream.Err())
	return text
}

func (n *alertNetwork) omits(what, got string, parts ...string) {
	n.Helper()
	for _, part := range parts {
		if strings.Contains(got, part) {
			n.Errorf("%s has %q:\n%s", what, part, got)
		}
	}
}
