package endpoint

import (
	"cmp"
	"context"
	"crypto/rand"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/ticket"
	"banyan/server/internal/workflows/incidents/timeline"
)

// Changed returns a channel that is closed at the next change of any incident.
func (s *Server) Changed() <-chan struct{} { return s.Index.Changed() }

// Visible returns all incidents below a path that a principal may see.
func (s *Server) Visible(who access.Principal, below model.Path) (found []*apiv1.Incident) {
	v := s.viewOf(who)
	for id, routes := range v.all.ByID {
		if !slices.ContainsFunc(routes, func(in *index.Stored) bool { return below.Contains(in.Context.Path) }) {
			continue
		}
		if in := v.incident(id); in != nil {
			found = append(found, v.withOrigin(v.summary(in), in))
		}
	}
	return found
}

// withOrigin puts a tenant's name in the place of the node's ID, from which a desk derives the
// reference of a ticket. The ticket is then still found after the tenant has moved.
func (v *view) withOrigin(m *apiv1.Incident, in *index.Stored) *apiv1.Incident {
	tenant, found := isolation.Owning(v.Tree, in.Context.Path)
	if scope := in.Context.Path.Parent().Parent(); found && (scope == tenant.Path || scope == isolation.HomeOf(&tenant)) {
		m.NodeId = tenant.Path.String()
	}
	return m
}

// Detail returns an incident with all entries that have arrived.
func (s *Server) Detail(who access.Principal, id string) (*apiv1.GetIncidentResponse, error) {
	v := s.viewOf(who)
	in := v.incident(id)
	if in == nil {
		return nil, noIncident(id)
	}

	answer, lines := v.detail(in)
	answer.Incident = v.withOrigin(answer.GetIncident(), in)
	answer.Timeline = inOrder(lines)
	return answer, nil
}

// Report sends an update from a desk to the incident's node.
func (s *Server) Report(ctx context.Context, who access.Principal, id string, news ticket.News) error {
	by := sender{view: s.viewOf(who)}
	in := by.incident(id)
	if in == nil {
		return noIncident(id)
	}

	e := by.stamped(in, entryOf(&news))
	e.Written = cmp.Or(news.Time, e.Written)
	e.Seen = cmp.Or(news.Seen, e.Seen)
	e.Round = (&timeline.Record{Round: news.Reopened}).RoundOf(&e)
	result, warnings, err := by.sendAll(ctx, in, e)
	if len(warnings) > 0 && result.overruled == "" {
		s.Log.Warn("the state of a ticket has not reached all parts of its incident", "incident", id, "error", strings.Join(warnings, "; "))
	}
	return err
}

func entryOf(news *ticket.News) timeline.Entry {
	e := timeline.Entry{ID: timeline.CallerID("desk", cmp.Or(news.Key, rand.Text())), Source: news.Source, Text: news.Comment}
	switch t := news.Ticket; {
	case t != nil:
		e.Kind = timeline.KindTicket
		e.Ticket = &timeline.Ticket{
			Holder: t.GetHolder(), Desk: t.GetDesk(), Node: t.GetNode(), Number: t.GetNumber(), URL: t.GetUrl(),
			Status: t.GetStatus(), Assignee: t.GetAssignee(), Problem: t.GetProblem(),
		}
	case news.State != "":
		e.Kind, e.Value = timeline.KindState, news.State
	case news.Owner != "":
		e.Kind, e.Value = timeline.KindOwner, news.Owner
	default:
		e.Kind = timeline.KindNote
	}
	return e
}

// ticket returns a ticket of an incident without the name of a desk that the user may not see.
func (v *view) ticket(in *index.Stored, t *timeline.Ticket) *timeline.Ticket {
	if t == nil {
		return nil
	}
	shown := *t
	shown.Holder = subjects.SightOf(v.Tree, v.authorizer, v.who).Holder(in.Context.Path, t.Holder)
	if shown.Holder != t.Holder {
		shown.Desk = subjects.HiddenDesk
	}
	return &shown
}

func ticketMessage(t *timeline.Ticket) *apiv1.IncidentTicket {
	if t == nil {
		return nil
	}
	return &apiv1.IncidentTicket{
		Holder: t.Holder, Desk: t.Desk, Node: t.Node, Number: t.Number, Url: t.URL, Status: t.Status, Assignee: t.Assignee, Problem: t.Problem,
	}
}
