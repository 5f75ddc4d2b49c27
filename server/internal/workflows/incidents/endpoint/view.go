package endpoint

import (
	"cmp"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/access"
	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/keeper"
	"banyan/server/internal/workflows/incidents/timeline"
)

// view is a snapshot of the incidents, as one user may see them.
type view struct {
	*Server
	who        access.Principal
	authorizer *access.Decider
	all        *index.Snapshot
}

func (s *Server) viewOf(who access.Principal) *view {
	return &view{s, who, s.Router.Decider(), s.Index.Snapshot()}
}

func (v *view) may(e access.Entity, need model.Right) bool {
	return v.authorizer.Decide(access.Question{Principal: v.who, Entity: e, Need: need}).Allowed
}

func (v *view) unreachable(in *index.Stored) bool {
	return index.Unreachable(v.Tree, in.Context.Path) != 0
}

// incident returns an incident by the best route that the user may see, or nil. It prefers a route
// that is up, and then the one with the most entries.
func (v *view) incident(id string) (best *index.Stored) {
	for _, in := range v.all.ByID[id] {
		switch {
		case !controller.Sees(v.authorizer, v.who, &in.Context):
		case best == nil:
			best = in
		case v.unreachable(best) != v.unreachable(in):
			if v.unreachable(best) {
				best = in
			}
		case len(in.Entries) > len(best.Entries):
			best = in
		}
	}
	return best
}

func noIncident(id string) error {
	return &model.Error{Kind: model.KindNotFound, Detail: fmt.Sprintf("there is no incident %.64q", id), Remedy: "list them with `banyan incidents --state all`"}
}

// find returns the incident that the user means by an ID or a prefix of one.
func (v *view) find(id string) (*index.Stored, error) {
	found := v.incident(id)
	if found != nil {
		return found, nil
	}

	for full := range v.all.ByID {
		if len(id) < lifecycle.MinPrefix || !strings.HasPrefix(full, id) {
			continue
		}
		in := v.incident(full)
		if in != nil && found != nil {
			return nil, invalid.Input("give more characters", "several incidents have IDs that begin with %s", id)
		}
		found = cmp.Or(in, found)
	}
	if found == nil {
		return nil, noIncident(id)
	}
	return found, nil
}

func (v *view) family(in *index.Stored) []*index.Stored { return v.all.Family(in, v.incident) }

// partOf returns the incident into which another was merged and which replaces it in lists, or nil.
// A parent that is less urgent does not replace it. Entries that are still on their way to the
// incident's node count as applied.
func (v *view) partOf(in *index.Stored) *index.Stored {
	for _, candidate := range v.all.Including(in.ID) {
		parent := v.incident(candidate.ID)
		if parent == nil {
			continue
		}

		own := v.Outbox.Projected(in)
		moreUrgent := own.State != timeline.Resolved && (parent.State == timeline.Resolved || in.Severity > parent.Severity)
		if !moreUrgent && own.Escalation.Tier == 0 {
			return parent
		}
	}
	return nil
}

// sees reports whether the user may see an entry, which may not have arrived yet.
func (v *view) sees(in *index.Stored, e *timeline.Entry) bool {
	if fromDesk := e.Ticket != nil || e.Source != ""; fromDesk && v.who.Scope.HidesAddresses() {
		return false // it may have the desk's errors, and the mail addresses of its users
	}

	path, _ := in.Context.Path.Child(e.ID)
	subject := v.Subjects.Of(path)
	if e.Arrived == 0 {
		subject = in.AboutEntry(e).Subject(access.KindIncidentEntry, in.Root)
		subject.FromDesk = e.Kind == timeline.KindNote && e.Source != ""
	}
	return subject != nil && v.may(access.Entity{Path: path, Kind: access.KindIncidentEntry, Subject: subject}, model.RightView)
}

// member is an alert with the incident to which it was added.
type member struct {
	*timeline.Member
	incident *index.Stored
}

// members returns the visible alerts of an incident and of those that it includes, each once.
func (v *view) members(head *index.Stored) (found []member) {
	listed := map[string]bool{}
	for _, in := range v.family(head) {
		for _, m := range in.Members {
			if !listed[m.ID] && v.sees(in, m.Added) {
				listed[m.ID] = true
				found = append(found, member{m, in})
			}
		}
	}
	return found
}

// live returns a member's alert while it is open, or nil. The alert must be in the tree of the
// incident's node, so that a site cannot refer to another site's alert by its ID.
func (v *view) live(m member) *alerts.Alert {
	a, open := v.Alerts.Lookup(m.ID)
	if !open || !alerts.Visible(v.authorizer, v.who, a) {
		return nil
	}
	if _, inside := index.AlertBelow(v.Tree, m.incident.Root, a); !inside {
		return nil
	}
	return a.For(v.authorizer, v.who)
}

// summary returns an incident as the user may see it.
func (v *view) summary(in *index.Stored) *apiv1.Incident {
	m := &apiv1.Incident{
		Id: in.ID, Title: in.Title, State: in.State, Severity: in.Severity.String(), Owner: in.Owner, Ticket: ticketMessage(v.ticket(in, in.Ticket)),
		Node: v.Name, NodeId: v.ID.String(), Via: in.Context.Route.Names(), Path: in.Context.Path.String(),
		OpenedAt: in.OpenedAt.String(), OpenedBy: in.OpenedBy, Updated: in.Updated.String(), Reopened: in.Round,
		AcknowledgedAt: in.AcknowledgedAt.String(), MitigatedAt: in.MitigatedAt.String(), ResolvedAt: in.ResolvedAt.String(),
		Escalated: in.Escalation.Tier > 0, MayAct: v.may(in.Function(keeper.FunctionAdd), model.RightOperate),
		Includes: slices.DeleteFunc(slices.Clone(in.Includes), func(id string) bool { return v.incident(id) == nil }),
	}
	if t := m.GetTicket(); t != nil && v.who.Scope.HidesAddresses() {
		t.Url, t.Assignee, t.Problem = "", "", ""
	}
	if in.Tier() > 0 {
		v.describeMounted(m, in)
	}
	if parent := v.partOf(in); parent != nil {
		m.PartOf = parent.ID
	}

	for _, a := range v.members(in) {
		m.Alerts = append(m.Alerts, a.ID)
		if a.End == nil {
			m.ActiveAlerts++
		}
	}
	return m
}

// describeMounted adds where an incident lives, and what has not reached that node.
func (v *view) describeMounted(m *apiv1.Incident, in *index.Stored) {
	owner := subjects.OwnerOf(&in.Context)
	m.Node, m.NodeId = owner.Name, owner.Node.String()
	if since := index.Unreachable(v.Tree, in.Context.Path); since != 0 {
		m.Unknown = true
		m.UnknownReason = owner.Name + " is unreachable since " + since.Std().Format(time.RFC3339)
	}

	projected := v.Outbox.Projected(in)
	m.EscalatedHere = projected.Escalation.Tier == in.Tier()
	if projected.State != in.State {
		m.PendingState = projected.State
	}
	for _, w := range v.Outbox.waitingFor(in) {
		switch {
		case !v.sees(in, &w.Entry):
		case w.Problem == "":
			m.Pending++
		default:
			m.Undelivered++
		}
	}
}
