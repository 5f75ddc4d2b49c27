package ticketsync

import (
	"fmt"
	"net/http"
	"slices"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/model"
	"banyan/proto/apiv1"
)

func TestCancelledTicketResolvesNothing(t *testing.T) {
	for _, c := range []struct{ desk, status, resolution, later string }{
		{"servicenow", "8", "", "8"}, {"redmine", "Rejected", "", "Closed"}, {"zammad", "removed", "", "closed"},
		{"jira", "Canceled", "", "Closed"}, {"jira", "Completed", "Duplicate", "Closed"},
	} {
		withDesk(t, c.desk, func(r *rig) {
			in, ticket := r.opened()
			in.setState(stateAcknowledged)
			r.run(time.Minute)
			ticket.Status, ticket.Resolution = c.status, c.resolution
			in.note("still broken")
			r.run(time.Minute)
			ticket.Status = c.later
			r.restart()
			r.run(2 * time.Minute)
			r.expect(c.status, []any{in.received(), len(r.desk.Tickets), ticket.Status, r.status.Problem}, []any{"[]", 1, c.later, ""})
			r.expect("the incident's problem", in.Incident.Ticket.Problem, problemCancelled)

			r.take(in)
			r.run(time.Minute)
			r.expect("the note in a new ticket", mentions(r.desk.Tickets[1], "still broken"), 1)
			r.expectProblem(in, "")
		})
	}
}

func TestUnknownClosingStatusSilencesNothing(t *testing.T) {
	for _, c := range []struct{ state, acknowledgedBy, want string }{
		{stateOpen, "alice", stateOpen}, {stateAcknowledged, "", stateAcknowledged}, {stateAcknowledged, "alice", stateResolved},
	} {
		withDesk(t, "jira-datacenter", func(r *rig) {
			r.desk.Statuses[3] = "Abgebrochen"
			in, ticket := r.opened()
			in.Incident.State = c.state
			in.Alerts = []*apiv1.IncidentAlert{{State: "active", AcknowledgedBy: c.acknowledgedBy}}
			ticket.Status = "Abgebrochen"
			r.run(time.Minute)
			r.expect("state", in.Incident.State, c.want)
		})
	}
}

func TestOwnStatusIsNoAcknowledgement(t *testing.T) {
	withDesk(t, "servicenow", func(r *rig) {
		r.desk.Statuses[0] = "2" // a rule starts every new ticket
		in, _ := r.opened()
		r.expect("received", in.received(), "[]")
	})
	withDesk(t, "jira", func(r *rig) {
		r.desk.Jira.Flow[2] = []int{1}
		in, ticket := r.opened()
		in.setState(stateResolved)
		r.run(time.Minute)
		in.setState(stateOpen)
		r.failOnce("write", desktest.Fault{Status: http.StatusGatewayTimeout, Applied: true})
		r.run(time.Second)
		r.restart()
		r.run(time.Minute)
		r.expect("after a lost answer", []any{ticket.Status, in.received()}, "[Work in progress []]")
	})
}

func TestClosedTicketIsFollowedByOneNewTicket(t *testing.T) {
	for desk, closed := range map[string]string{"servicenow": "7", "jira": "Closed", "redmine": "Closed"} {
		withDesk(t, desk, func(r *rig) {
			in, first := r.opened()
			number := in.Incident.Ticket.Number
			in.setState(stateResolved)
			r.run(time.Minute)
			first.Status = closed
			in.note("afterwards")
			r.run(2 * time.Minute)
			r.expectProblem(in, "")

			r.desk.IgnoreStatus = true
			r.desk.SearchLag = 2 * time.Minute
			r.failOnce("create", desktest.Fault{Status: http.StatusGatewayTimeout, Applied: true})
			in.setState(stateOpen)
			r.run(5 * time.Minute)
			clear(r.store.records)
			r.restart()
			in.note("again")
			r.run(7 * time.Minute)

			r.expect("tickets and received", []any{len(r.desk.Tickets), in.received()}, "[2 []]")
			second := r.desk.Tickets[1]
			r.expect("the second", []any{mentions(second, "afterwards"), mentions(second, "again"), strings.Contains(second.Text, "Follows:  "+number)}, "[1 1 true]")
			r.expectProblem(in, "")
		})
	}
}

func TestMergedTicketIsFollowed(t *testing.T) {
	for _, resolved := range []string{"a", "b"} {
		withDesk(t, "zammad", func(r *rig) {
			a, merged := r.opened()
			b := r.open("b")
			a.note("before")
			reply(merged, "seen")
			r.run(time.Minute)
			remaining := r.desk.Tickets[1]
			r.desk.Merge(merged, remaining)
			a.note("after")
			a.Incident.Title = "renamed"
			r.run(time.Minute)
			r.expect("notes", []any{mentions(remaining, "before"), mentions(remaining, "after"), a.received()}, "[1 1 [seen]]")
			r.expect("number", a.Incident.Ticket.Number, b.Incident.Ticket.Number)
			r.expect("renamed", strings.Contains(remaining.Title, "renamed"), false)

			r.incidents[resolved].setState(stateResolved)
			r.run(2 * time.Minute)
			r.expect("the other stays open", a.Incident.State == stateOpen || b.Incident.State == stateOpen, true)
			r.expect("only its own incident closes it", remaining.Status == "closed", resolved == "b")
			r.expect("the merged one", merged.Status+r.status.Problem, "merged")
		})
	}
}

func offScreen(field string) func(*rig) {
	return func(r *rig) {
		r.desk.Jira.Screen = slices.DeleteFunc(r.desk.Jira.Screen, func(name string) bool { return name == field })
	}
}

func german(r *rig) {
	r.desk.Statuses = []string{"Offen", "In Arbeit", "Erledigt", "Abgebrochen", "Geschlossen"}
}

func TestCheckPassesOnlyIfATicketCanLive(t *testing.T) {
	wrongPriority := func(r *rig) { r.syncer.Priorities[model.SeverityCritical] = "Grave" }
	wrongStatus := func(r *rig) { r.syncer.Statuses[stateResolved] = []string{"Fertig"} }
	for i, c := range []struct {
		desk    string
		arrange func(*rig)
		problem string
	}{
		{"redmine", func(*rig) {}, ""},
		{"zammad", func(*rig) {}, ""},
		{"jira", offScreen("labels"), ""},
		{"jira", func(r *rig) { r.desk.Jira.Flow[0] = []int{3, 1} }, ""},
		{"jira", func(r *rig) { r.desk.Jira.NeedsResolution = true }, ""},
		{"jira", german, ""},
		{"servicenow", func(r *rig) { r.desk.HideJournal = true }, ""},

		{"jira-datacenter", german, "status_resolved: the desk has no Resolved or Completed or Done or Closed, only Offen"},
		{"jira", func(r *rig) { r.desk.Jira.Type = "Fault" }, "no Incident, only Task, Fault"},
		{"jira", func(r *rig) { r.desk.Jira.Denied = "TRANSITION_ISSUES" }, "lacks the permission TRANSITION_ISSUES"},
		{"jira-datacenter", func(r *rig) { r.desk.Jira.Required = []string{"priority"} }, "requires priority"},
		{"jira", offScreen("category"), "lacks the field category"},
		{"jira", wrongPriority, "no Grave"}, {"zammad", wrongPriority, "no Grave"}, {"redmine", wrongPriority, "no Grave"},
		{"servicenow", wrongStatus, "no Fertig"}, {"zammad", wrongStatus, "no Fertig"}, {"redmine", wrongStatus, "no Fertig"},
		{"servicenow", func(r *rig) { r.syncer.ResolveFields["close_code"] = "Solved" }, "no Solved"},
		{"servicenow", func(r *rig) {
			r.opened()
			r.desk.HideJournal, r.desk.HideFields = true, []string{"work_notes"}
		}, "may not read the field work_notes"},
	} {
		t.Run(fmt.Sprint(i, c.desk), func(t *testing.T) {
			withDesk(t, c.desk, func(r *rig) {
				clear(r.syncer.Priorities)
				c.arrange(r)
				found, err := r.syncer.Check(r.Context())
				got := fmt.Sprint(found.Problems, err)
				r.expect(got, strings.Contains(got, c.problem), true)
				if c.problem == "" {
					r.expect("findings", got, "[] <nil>")
					r.liveThroughATicket()
				}
			})
		})
	}
}

func (r *rig) liveThroughATicket() {
	r.syncer.Console = func() string { return "https://hq.example.com" }
	r.failOnce("create", desktest.Fault{Status: http.StatusGatewayTimeout, Applied: true})
	in := r.open("a")
	r.run(6 * time.Minute)
	ticket := r.desk.Tickets[0]
	reply(ticket, "one\n\ntwo")
	in.Incident.Title = "renamed"
	in.note("once")
	r.run(time.Minute)

	clear(r.store.records)
	r.restart()
	r.run(time.Second)
	in.setState(stateResolved)
	r.run(7 * time.Minute)
	r.expect("the ticket", []any{len(r.desk.Tickets), ticket.Status, mentions(ticket, "once"), len(in.received())}, []any{1, r.desk.Statuses[2], 1, 1})
	r.expect("the link", strings.Contains(ticket.Text, "https://hq.example.com/#/incident?id=a"), true)
	r.expectProblem(in, "")
}

func TestExpiredTokenIsNoDeletedTicket(t *testing.T) {
	withDesk(t, "jira", func(r *rig) {
		in, _ := r.opened()
		r.desk.Jira.Expired = true
		r.run(time.Minute)
		r.expect("HTTP 401", strings.Contains(r.status.Problem, "HTTP 401"), true)

		r.take(in)
		r.desk.Jira.Expired = false
		r.run(2 * time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 1)
		r.expectProblem(in, "")
	})
}
