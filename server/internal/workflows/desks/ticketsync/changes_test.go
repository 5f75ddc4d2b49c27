package ticketsync

import (
	"fmt"
	"strings"
	"testing"
	"time"

	"banyan/proto/apiv1"

	"google.golang.org/protobuf/proto"
)

func TestTicketGetsANewTitleAndTheEndOfAnAlert(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		in.Incident.Title = "Burst main"
		in.add(&apiv1.IncidentEntry{Kind: "alert-change", Value: "cleared", Summary: "alert cleared"})
		r.run(6 * time.Minute)
		r.expect("the subject is new", strings.HasPrefix(ticket.Title, "Burst main"), true)
		r.expect("ends", mentions(ticket, "alert cleared"), 1)
	})
}

func TestReplyDoesNotBringAnAlertBackAsANote(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		in.add(&apiv1.IncidentEntry{Kind: kindAlert, Summary: "the vault is open"})
		r.run(6 * time.Minute)
		r.expect("alerts", mentions(ticket, "vault"), 1)

		quote := strings.ReplaceAll("\n"+ticket.Comments[len(ticket.Comments)-1].Text, "\n", "\n> ")
		reply(ticket, quote+"\n2001-01-01 00:00:00 UTC is when we come")
		r.run(time.Minute)
		got := fmt.Sprint(in.received())
		r.expect(got, strings.Contains(got, "when we come") && !strings.Contains(got, "vault"), true)
	})
}

func TestRestoredIncidentDoesNotReopenItsTicket(t *testing.T) {
	withEachDesk(t, func(r *rig) {
		in, ticket := r.opened()
		backup := incident{GetIncidentResponse: proto.CloneOf(in.GetIncidentResponse), keys: in.keys}
		reply(ticket, "seal replaced")
		in.setState(stateResolved)
		r.run(2 * time.Minute)
		closed := ticket.Status

		*in = backup
		r.run(2 * time.Minute)
		r.expect("the status", ticket.Status, closed)
		r.expect("what came back", in.received(), "[seal replaced resolved]")
	})
}
