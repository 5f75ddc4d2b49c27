package ticketsync

import (
	"fmt"
	"net/http"
	"strings"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/internal/testing/needs"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/proto"
)

func TestBothDirectionsWithoutEcho(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		r.expect("priority", ticket.Priority, "Normal")
		r.expect("extra field", ticket.Fields["category"], "pumps")

		in.note("pump 2 isolated")
		in.setState(stateMitigated)
		in.Incident.Severity = "critical"
		reply(ticket, "a < b & c")
		ticket.Assignee = "agent"
		r.run(time.Minute)
		r.expect("ticket", []string{ticket.Status, ticket.Priority}, []string{r.desk.Statuses[1], "Urgent"})

		for _, step := range []struct {
			do     func()
			state  string
			status int
		}{
			{func() { in.setState(stateResolved) }, stateResolved, 2},
			{func() { ticket.Status = r.desk.Statuses[0] }, stateOpen, 0},
			{func() { ticket.Status = r.desk.Statuses[2] }, stateResolved, 2},
			{func() { in.setState(stateOpen) }, stateOpen, 0},
		} {
			step.do()
			r.run(2 * time.Minute)
			r.expect("state and status", []string{in.Incident.State, ticket.Status}, []string{step.state, r.desk.Statuses[step.status]})
			r.restart()
		}

		r.expect("received", in.received(), []string{"a < b & c", "agent", stateOpen, stateResolved})
		r.expect("the note", mentions(ticket, "pump 2 isolated"), 1)
		r.expect("the reply", mentions(ticket, "a < b"), 1)
		r.expectProblem(in, "")
	})
}

func TestManyAndLongCommentsComeBackWhole(t *testing.T) {
	needs.Time(t)
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		want := ""
		for i := range 120 {
			reply(ticket, fmt.Sprint("reply ", i))
			want += fmt.Sprint("reply ", i)
		}
		reply(ticket, strings.Repeat("€", 7000))
		r.run(time.Minute)
		r.expect("text", strings.Join(in.received(), ""), want+strings.Repeat("€", 7000))

		reply(ticket, "quoting you:\n"+ticket.Comments[0].Text)
		reply(ticket, ticket.Comments[0].Text+"\nis that so?")
		r.run(time.Minute)
		r.expect("with two quotations", len(in.received()), 120+3+2)
	})
}

func TestAlertStormMakesFewComments(t *testing.T) {
	needs.Time(t)
	withDesk(t, "jira", func(r *rig) {
		in, ticket := r.opened()
		for range 500 {
			in.add(&apiv1.IncidentEntry{Kind: kindAlert, Summary: "added an alert"})
			r.run(time.Second)
		}
		r.run(5 * time.Minute)
		r.expect("comments", len(ticket.Comments), 3)
		r.expect("counts", mentions(ticket, "Further alerts"), 2)

		for range 4 {
			in.note(strings.Repeat("Z", 8000))
		}
		in.setState(stateResolved)
		for range 60 {
			r.run(time.Second)
			r.expect("closed with the last note", ticket.Status == "Completed", mentions(ticket, "Z") == 32000)
		}
		r.expect("comments", len(ticket.Comments), 7)
	})
}

func TestRetriedCommentAppearsOnce(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		for _, applied := range []bool{true, false} {
			r.failOnce("write", desktest.Fault{Status: http.StatusGatewayTimeout, Applied: applied})
			in.note(fmt.Sprint("applied ", applied))
			r.run(time.Second)

			// The desk is slow to show it, the node restarts, and more is written.
			all := ticket.Comments
			ticket.Comments = nil
			r.restart()
			in.note(fmt.Sprint("later ", applied))
			r.run(4 * time.Minute)
			ticket.Comments = append(all, ticket.Comments...)
			r.run(3 * time.Minute)

			r.expect("first note", mentions(ticket, fmt.Sprint("applied ", applied)), 1)
			r.expect("second note", mentions(ticket, fmt.Sprint("later ", applied)), 1)
		}
	})
}

func TestIgnoredChangesAreNoticed(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		r.desk.IgnoreComments = true
		in.note("dropped")
		r.run(time.Minute)
		r.expectProblem(in, "does not show it")

		r.desk.IgnoreComments, r.desk.IgnoreStatus = false, true
		r.take(in)
		in.setState(stateResolved)
		reply(ticket, "still read")
		r.run(2 * time.Minute)
		r.expectProblem(in, "ignored the change of status")
		r.expect("the note", mentions(ticket, "dropped"), 1)

		r.desk.IgnoreStatus = false
		r.run(2 * time.Minute)
		r.expectProblem(in, "")
		r.expect("status", ticket.Status, r.desk.Statuses[2])
		r.expect("received", in.received(), []string{"still read"})
	})
}

func TestDeletedTicketIsReplacedOnlyOnRequest(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		in.note("early")
		r.run(time.Minute)
		ticket.Deleted = true
		r.run(10 * time.Minute)
		r.expectProblem(in, "deleted")
		r.expect("tickets", len(r.desk.Tickets), 1)

		r.take(in)
		r.run(time.Minute)
		r.expectProblem(in, "")
		r.expect("the note", mentions(r.desk.Tickets[1], "early"), 1)
	})
}

func TestLaggingMirrorDoesNotReopenATicket(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		in, ticket := r.opened()
		in.mirror = proto.CloneOf(in.GetIncidentResponse)
		ticket.Status = "Resolved"
		r.run(2 * time.Minute)
		r.expect("status", ticket.Status, "Resolved")

		in.mirror = nil
		ticket.Status = "In Progress"
		r.run(2 * time.Minute)
		r.expect("received", in.received(), []string{stateResolved, stateOpen, stateAcknowledged})
		r.expect("state", in.Incident.State, stateAcknowledged)
	})
}

func TestOverruledResolutionReopensTheTicket(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		in, ticket := r.opened()
		in.Incident.Unknown = true
		ticket.Status = "Resolved"
		reply(ticket, "meanwhile")
		r.run(2 * time.Minute)
		r.expectProblem(in, "")

		in.setState(stateResolved)
		in.setState(stateOpen)
		in.Incident.Unknown = false
		r.run(time.Minute)
		r.expect("state and status", in.Incident.State+" "+ticket.Status, "open New")
		r.expect("received", in.received(), []string{"meanwhile", stateResolved})
	})
}

func TestRateLimitAndBackoff(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		r.failOnce("write", desktest.Fault{Status: http.StatusTooManyRequests, RetryAfter: 120})
		in.note("limited")
		r.run(time.Second)
		before := r.desk.Requests
		r.open("b")
		r.run(118 * time.Second)
		r.expect("requests during the pause", r.desk.Requests, before)
		r.run(5 * time.Second)
		r.expect("the note", mentions(ticket, "limited"), 1)

		r.desk.Fail = func(string, map[string]any) *desktest.Fault {
			return &desktest.Fault{Status: http.StatusServiceUnavailable}
		}
		before = r.desk.Requests
		r.run(10 * time.Minute)
		r.expect("few requests", r.desk.Requests-before < 20, true)
		r.expect("the incident knows", strings.Contains(in.Incident.Ticket.Problem, "cannot be reached"), true)

		r.desk.Fail = nil
		r.run(2 * time.Minute)
		r.expectProblem(in, "")
	})
}

func TestRefusedTicketHoldsUpNoOther(t *testing.T) {
	for _, status := range []int{http.StatusUnprocessableEntity, http.StatusInternalServerError, http.StatusBadGateway} {
		withEachDesk(t, func(r *rig) {
			r.desk.Fail = func(_ string, body map[string]any) *desktest.Fault {
				if strings.Contains(fmt.Sprint(body), "title bad") {
					return &desktest.Fault{Status: status}
				}
				return nil
			}
			bad := r.open("bad")
			r.run(3 * time.Second)
			r.opened()
			r.expectProblem(bad, fmt.Sprint("HTTP ", status))
			r.expect("failing", r.status.Failing, 1)
		})
	}
}

func TestRefusedPriorityHoldsUpNoComment(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		in, ticket := r.opened()
		r.syncer.Priorities[model.SeverityError] = "Grave"
		in.note("goes out")
		r.run(time.Minute)
		r.expectProblem(in, "have no Grave")
		r.expect("the note", mentions(ticket, "goes out"), 1)
	})
}
