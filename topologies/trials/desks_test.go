package trials

import (
	"fmt"
	"net/http/httptest"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/proto/apiv1"
)

// deskTrial is a network with incidents.
type deskTrial struct{ *trial }

func (n deskTrial) create(node, path, kind string, settings ...string) {
	n.Helper()
	texts := map[string]string{}
	for _, setting := range settings {
		name, text, _ := strings.Cut(setting, "=")
		texts[name] = text
	}
	if _, err := n.at(node).Tree.Create(n.Context(), &apiv1.CreateRequest{Path: path, Kind: kind, Texts: texts}); err != nil {
		n.Fatal(err)
	}
}

func (n deskTrial) createDesk(node, url string, settings ...string) {
	n.Helper()
	usual := []string{"preset=jira", "url=" + url, "token=" + desktest.Token, "project=" + desktest.Project, "poll_interval=1s", "comment_interval=0s"}
	n.create(node, "/desks/it", "desk", append(usual, settings...)...)
}

func (n deskTrial) open(node, title string) string {
	n.Helper()
	opened, err := n.at(node).Incidents.OpenIncident(n.Context(), &apiv1.OpenIncidentRequest{Title: title})
	if err != nil {
		n.Fatal(err)
	}
	return opened.GetIncident().GetId()
}

func (n deskTrial) act(node, id, action, value, text string) {
	n.Helper()
	if _, err := n.at(node).Incidents.ActOnIncident(n.Context(), &apiv1.ActOnIncidentRequest{Id: id, Action: action, Value: value, Text: text}); err != nil {
		n.Fatal(err)
	}
}

func (n deskTrial) list(node string) []*apiv1.Incident {
	n.Helper()
	page, err := n.at(node).Incidents.ListIncidents(n.Context(), &apiv1.ListIncidentsRequest{State: "all"})
	if err != nil {
		n.Fatal(err)
	}
	return page.GetIncidents()
}

// detail is nil while the node does not have the incident.
func (n deskTrial) detail(node, id string) *apiv1.GetIncidentResponse {
	found, _ := n.at(node).Incidents.GetIncident(n.Context(), &apiv1.GetIncidentRequest{Id: id, SkipNotified: true})
	return found
}

func (n deskTrial) timeline(node, id string) (lines string) {
	for _, e := range n.detail(node, id).GetTimeline() {
		lines += fmt.Sprintln(e.GetId(), e.GetWritten(), e.GetArrived(), e.GetBy(), e.GetSource(), e.GetSummary(), e.GetText())
	}
	return lines
}

func (n deskTrial) await(node, id, what string, holds func(*apiv1.Incident) bool) {
	n.Helper()
	n.until(what+" at "+node, alertDeadline, func() bool { return holds(n.detail(node, id).GetIncident()) })
}

func (n deskTrial) awaitText(node, address, words string) {
	n.Helper()
	n.until(address+" has "+words, alertDeadline, func() bool { return strings.Contains(n.get(node, address).GetValue().GetStringValue(), words) })
}

func inState(state string) func(*apiv1.Incident) bool {
	return func(in *apiv1.Incident) bool { return in.GetState() == state }
}

func ticketHas(words string) func(*apiv1.Incident) bool {
	return func(in *apiv1.Incident) bool { return strings.Contains(in.GetTicket().String(), words) }
}

func serveDesk(t *testing.T, desk *desktest.Desk) string {
	server := httptest.NewServer(desk)
	t.Cleanup(server.Close)
	return server.URL
}

// TestOneIncidentAndOneTicketThroughAPartition cuts a building off while the outcome of creating its
// ticket is unknown, and kills HQ.
func TestOneIncidentAndOneTicketThroughAPartition(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	for _, holder := range []string{"berlin", "hq"} {
		t.Run("held at "+holder, func(t *testing.T) {
			t.Parallel()
			partitionWithATicket(t, holder)
		})
	}
}

func partitionWithATicket(t *testing.T, holder string) {
	desk := desktest.New("jira")
	desk.SearchLag = 15 * time.Second
	desk.Fail = func(operation string, _ map[string]any) *desktest.Fault {
		if operation == "create" && len(desk.Tickets) == 0 {
			return &desktest.Fault{Applied: true}
		}
		return nil
	}
	contents := func() (tickets int, comments string) {
		desk.Do(func() {
			if tickets = len(desk.Tickets); tickets > 0 {
				comments = fmt.Sprint(desk.Tickets[0].Comments)
			}
		})
		return tickets, comments
	}

	url := serveDesk(t, desk)
	n := deskTrial{startHotAlert(t, "value > 80", "value < 75").trial}
	n.create("berlin", "/devices/second", "simulator", "poll_interval=200ms")
	n.create("berlin", "/incident-policies/all", "incident-policy", "group_by=site")
	n.createDesk("hq", url, "search_lag=20s")
	n.createDesk("berlin", url, "search_lag=20s", fmt.Sprint("automatic=", holder == "berlin"))
	n.setText("berlin", "/devices/sim:setpoint", "91")
	n.setText("berlin", "/devices/second:setpoint", "91")
	n.until("HQ has the incident, and the desk a ticket", alertDeadline, func() bool {
		tickets, _ := contents()
		return tickets > 0 && slices.ContainsFunc(n.list("hq"), func(in *apiv1.Incident) bool { return len(in.GetAlerts()) == 2 })
	})
	id := n.list("hq")[0].GetId()

	n.setText("berlin", "/links/north:enabled", "false")
	n.setText("berlin", "/desks/it:automatic", "true")
	n.await("hq", id, "the cut", (*apiv1.Incident).GetUnknown)
	notes := []string{"pump 2 isolated", "crane ordered", "technician on the way"}
	n.act("berlin", id, "note", "", notes[0])
	n.act("hq", id, "note", "", notes[1])
	desk.Do(func() {
		desk.Tickets[0].Comments = append(desk.Tickets[0].Comments, desktest.Comment{Author: "agent", Text: notes[2]})
	})
	n.kill(n.pid("hq"))
	n.restart("hq")
	n.until("the holder goes on during the cut", alertDeadline, func() bool {
		_, comments := contents()
		return strings.Contains(comments, "/devices/second)")
	})

	n.setText("berlin", "/links/north:enabled", "true")
	n.until("the desk has all notes", alertDeadline, func() bool {
		_, comments := contents()
		return strings.Contains(comments, notes[0]) && strings.Contains(comments, notes[1])
	})
	desk.Do(func() { desk.Tickets[0].Status = "Completed" })
	n.await("hq", id, "resolved", inState("resolved"))
	n.await("hq", id, "the ticket's status", ticketHas("Completed"))

	for _, node := range []string{"berlin", "north", "hq"} {
		n.until("the same timeline at "+node, alertDeadline, func() bool { return n.timeline(node, id) == n.timeline("berlin", id) })
		if all := n.list(node); len(all) != 1 || all[0].GetTicket().GetNumber() != "OPS-1" || all[0].GetTicket().GetNode() != holder {
			t.Errorf("%s has %v", node, all)
		}
	}
	tickets, comments := contents()
	timeline := n.timeline("hq", id)
	t.Logf("%s\n%s", timeline, comments)
	for _, note := range notes {
		if tickets != 1 || strings.Count(comments, note) != 1 || strings.Count(timeline, note) != 1 {
			t.Errorf("%d tickets; want one, and %q once on each side", tickets, note)
		}
	}
}

func TestDeskActsWithItsAuthorsAndItsCallersRights(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	url := serveDesk(t, desktest.New("jira"))
	n := deskTrial{start(t, `network: desk
nodes: {hq: {}}
users:
  hq: {bob: [{pattern: "/desks/**", right: configure}, {pattern: "/**", right: view}]}
`, nil)}
	n.createDesk("hq", url, "automatic=false")
	id := n.open("hq", "Flooded basement")
	bob, err := n.network.Client(t.Context(), "hq", "bob")
	if err != nil {
		t.Fatal(err)
	}
	defer bob.Close()

	expect := func(words string) func(any, error) {
		return func(_ any, err error) {
			t.Helper()
			if !strings.Contains(fmt.Sprint(err), words) {
				t.Fatalf("got %v, want %s", err, words)
			}
		}
	}
	take := &apiv1.CallRequest{Path: "/desks/it", Function: "take", Texts: map[string]string{"incident": id}}
	expect("administer")(bob.Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/desks/it:url", Text: url + "/other"}))
	expect("needs the right operate")(bob.Tree.Call(t.Context(), take))
	expect("<nil>")(bob.Tree.Set(t.Context(), &apiv1.SetRequest{Address: "/desks/it:severity", Text: "error"}))
	expect("author bob may not")(n.at("hq").Tree.Call(t.Context(), take))
	expect("<nil>")(n.at("hq").Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: "/users/bob"}))
	expect("author bob may not")(n.at("hq").Tree.Call(t.Context(), take)) // it goes on, with no more rights
	expect("<nil>")(n.at("hq").Tree.Call(t.Context(), &apiv1.CallRequest{Path: "/system", Function: "stop_authored", Texts: map[string]string{"user": "bob"}}))
	n.awaitText("hq", "/desks/it:detail", "author was removed")

	n.setText("hq", "/alerts/desk-failing:delay", "0s")
	n.until("the built-in alert", alertDeadline, func() bool {
		page, _ := n.at("hq").Alerts.ListAlerts(t.Context(), &apiv1.ListAlertsRequest{})
		return strings.Contains(page.String(), "author was removed")
	})

	n.setText("hq", "/desks/it:severity", "error")
	expect("<nil>")(n.at("hq").Tree.Call(t.Context(), take))
	n.await("hq", id, "the ticket", ticketHas("OPS-1"))
	n.act("hq", id, "release-ticket", "", "")
	expect("<nil>")(n.at("hq").Tree.Call(t.Context(), take))
	n.await("hq", id, "the same ticket", ticketHas("OPS-1"))

	n.setText("hq", "/desks/it:enabled", "false")
	n.await("hq", id, "the pause", ticketHas("disabled"))
	expect("<nil>")(n.at("hq").Tree.Remove(t.Context(), &apiv1.RemoveRequest{Path: "/desks/it"}))
	n.await("hq", id, "the removal", ticketHas("removed"))
}

func TestTicketIsReleasedOnlyByWhoSeesItsDesk(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	n := deskTrial{start(t, `network: desk
nodes: {hq: {}, site: {}}
links:
  - {provider: site, consumer: hq, dials: provider, export: {paths: ["/**"], right: operate}, mount: /sites/a}
users:
  hq: {bob: [{pattern: "/sites/**", right: operate}, {pattern: "/incidents/**", right: operate}]}
  site: {bob: [{pattern: "/incidents/**", right: operate}]}
`, nil)}
	n.createDesk("hq", serveDesk(t, desktest.New("jira")))
	here, there := n.open("hq", "Flooded basement"), n.open("site", "Leaking roof")
	n.await("hq", here, "the ticket", ticketHas("OPS-"))
	n.await("hq", there, "the ticket", ticketHas("OPS-"))

	for _, c := range []struct{ node, id, path string }{
		{"hq", here, "/incidents/"}, {"hq", there, "/sites/a/incidents/"}, {"site", there, "/incidents/"},
	} {
		bob, err := n.network.Client(t.Context(), c.node, "bob")
		if err != nil {
			t.Fatal(err)
		}
		_, byAction := bob.Incidents.ActOnIncident(t.Context(), &apiv1.ActOnIncidentRequest{Id: c.id, Action: "release-ticket"})
		entry := map[string]string{"entry": `{"id":"u1","kind":"ticket-released"}`}
		_, byCall := bob.Tree.Call(t.Context(), &apiv1.CallRequest{Path: c.path + c.id, Function: "add", Texts: entry})
		bob.Close()
		if got := fmt.Sprint(byAction, byCall); strings.Count(got, "a desk that you may not see") != 2 {
			t.Errorf("at %s, the release of %s gives %s", c.node, c.path+c.id, got)
		}
	}
	n.act("hq", here, "release-ticket", "", "")
	n.act("site", there, "release-ticket", "", "")
}
