package ticketsync

import (
	"fmt"
	"net/http"
	"testing"
	"time"

	"banyan/internal/testing/desktest"
	"banyan/model"
	"banyan/proto/apiv1"

	"google.golang.org/protobuf/proto"
)

func TestOneTicketAfterAnUnknownOutcome(t *testing.T) {
	for name, disturb := range map[string]func(r *rig){
		"lost answer":  func(r *rig) { r.failOnce("create", desktest.Fault{Status: http.StatusGatewayTimeout, Applied: true}) },
		"lost request": func(r *rig) { r.failOnce("create", desktest.Fault{Status: http.StatusGatewayTimeout}) },
		"failover": func(r *rig) {
			r.desk.Fail = func(operation string, _ map[string]any) *desktest.Fault {
				r.store.broken = r.store.broken || operation == "create"
				return nil
			}
			r.run(2 * time.Second)
			r.store.broken, r.desk.Fail = false, nil
			r.restart()
		},
		"lost records": func(r *rig) {
			r.run(5 * time.Second)
			clear(r.store.records)
			r.restart()
		},
	} {
		t.Run(name, func(t *testing.T) {
			withEachDesk(t, func(r *rig) {
				r.desk.SearchLag = 4 * time.Minute
				in := r.open("a")
				in.note("once")
				disturb(r)
				r.run(8 * time.Minute)

				r.expect("tickets", len(r.desk.Tickets), 1)
				r.expect("the note", mentions(r.desk.Tickets[0], "once"), 1)
				r.expectProblem(in, "")
			})
		})
	}
}

func TestNothingIsCreatedWithoutAClaimAndAnIntent(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		lost := r.open("lost")
		lost.mirror = proto.CloneOf(lost.GetIncidentResponse)
		lost.Incident.Ticket = &apiv1.IncidentTicket{Holder: "theirs"}
		r.open("unreachable").Incident.Unknown = true
		r.run(time.Minute)
		r.expect("problem", r.status.Problem, "")

		r.open("claimed")
		r.run(time.Second)
		r.store.broken = true
		r.run(time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 0)
	})
}

func TestHigherDeskWaitsForEachHop(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		in := r.open("a").Incident
		in.Via, in.Unknown = []string{"north", "berlin"}, true
		r.run(time.Minute)

		in.Unknown = false
		r.run(9 * time.Second)
		r.expect("holder", in.GetTicket().GetHolder(), "")
		r.run(2 * time.Second)
		r.expect("holder", in.GetTicket().GetHolder(), "ours")
	})
}

func TestSelection(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		r.syncer.Selection = Selection{Automatic: true, Severity: model.SeverityError, Paths: []model.Pattern{model.MustPattern("/devices/**")}}
		open := func(id string) *incident {
			in := r.open(id)
			in.Alerts = []*apiv1.IncidentAlert{{Path: "/devices/pump"}}
			return in
		}
		open("old").setState(stateResolved)
		time.Sleep(time.Second)
		open("minor").Incident.Severity = "warning"
		open("mounted").Incident.Via = []string{"north"}
		open("part").Incident.PartOf = "other"
		r.open("elsewhere")
		r.open("forged").Incident.Ticket = &apiv1.IncidentTicket{Holder: "ours"}
		r.run(10 * time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 0)

		open("brief").setState(stateResolved)
		time.Sleep(time.Second)
		r.restart()
		r.take(r.incidents["elsewhere"])
		r.incidents["minor"].setState(stateResolved)
		r.run(time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 2)

		r.syncer.Selection.Severity = 0
		r.restart()
		r.run(time.Minute)
		r.expect("tickets after widening", len(r.desk.Tickets), 2)
	})
}

func TestNoIncidentGetsAnothersTicket(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		quoted := " [" + referenceOf(&apiv1.Incident{Id: "a", NodeId: "site"}) + "]"
		for i := range 4 {
			other := r.open(fmt.Sprint(i))
			other.Incident.Title += quoted
			other.note(quoted)
		}
		r.run(time.Minute)

		r.failOnce("create", desktest.Fault{Status: http.StatusBadGateway, Applied: true})
		first := r.open("a")
		r.run(10 * time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 5)
		reply(r.desk.Tickets[4], "confidential")

		// Another site shows the same ID, and the ticket's number.
		second := r.open("a")
		second.Incident.NodeId = "other site"
		second.Incident.Ticket = first.Incident.Ticket
		r.run(10 * time.Minute)
		r.expect("tickets", len(r.desk.Tickets), 6)
		r.expect("received", len(second.received()), 0)
	})
}

func TestReleasedTicketContinuesAtAnotherHolder(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		r.desk.SearchLag = 4 * time.Minute
		in, ticket := r.opened()
		in.note("before")
		reply(ticket, "reply")
		r.run(time.Minute)

		in.Incident.Ticket = nil
		in.add(&apiv1.IncidentEntry{Kind: "ticket-released"})
		in.note("after")
		r.run(time.Minute)
		r.expect("holder", in.Incident.GetTicket().GetHolder(), "")

		clear(r.store.records)
		r.syncer.Holder = "next"
		r.restart()
		r.take(in)
		r.run(10 * time.Minute)
		r.expect("tickets, notes and replies", []int{len(r.desk.Tickets), mentions(ticket, "before"), mentions(ticket, "after"), len(in.received())}, []int{1, 1, 1, 1})
	})
}

func TestNewAddressUsesNoOldID(t *testing.T) {
	withDesk(t, "redmine", func(r *rig) {
		in, _ := r.opened()
		r.desk.Tickets[0] = &desktest.Ticket{ID: 1, Status: "New", Comments: []desktest.Comment{{Text: "unrelated"}}}
		r.syncer.Address = "elsewhere"
		r.restart()
		r.run(10 * time.Minute)
		r.expect("number", in.Incident.Ticket.Number, 2)
		r.expect("received", len(in.received()), 0)
	})
}

func TestTicketOfAVanishedIncidentIsReported(t *testing.T) {
	for state, want := range map[string]int{stateOpen: 1, stateResolved: 0} {
		withDesk(t, "redmine", func(r *rig) {
			in, _ := r.opened()
			in.setState(state)
			r.run(time.Minute)
			clear(r.incidents)
			r.restart()
			r.run(time.Minute)
			r.expect("failing tickets", r.status.Failing, want)
		})
	}
}
