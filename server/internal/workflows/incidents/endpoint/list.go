package endpoint

import (
	"cmp"
	"context"
	"fmt"
	"slices"

	"banyan/internal/invalid"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
)

// Limits of an answer.
const (
	defaultPage = 200
	maxPage     = 1000
	pageBytes   = 2 << 20
	// messageBytes is about the size of an incident or an entry without its lists and long texts.
	messageBytes = 1024
)

const allStates = "all"

// position is an incident's place in a list. As a cursor, it stays valid when that incident changes.
type position struct {
	urgency int // 0 once it is resolved
	opened  model.Time
	id      string
}

const cursorForm = "%d_%d_%s"

func positionOf(in *index.Stored) position {
	if in.State == timeline.Resolved {
		return position{0, in.OpenedAt, in.ID}
	}
	return position{int(in.Severity), in.OpenedAt, in.ID}
}

func (p position) compare(other position) int {
	return cmp.Or(cmp.Compare(other.urgency, p.urgency), cmp.Compare(other.opened, p.opened), cmp.Compare(p.id, other.id))
}

// filter is a validated request for a list.
type filter struct {
	state, alert string
	below        model.Path
	limit        int
	after        position
}

func filterOf(q *apiv1.ListIncidentsRequest) (f filter, err error) {
	f = filter{state: q.GetState(), alert: q.GetAlert(), limit: cmp.Or(int(q.GetLimit()), defaultPage)}
	if f.limit > maxPage {
		return f, invalid.Input("", "a page has at most %d incidents", maxPage)
	}
	if _, err := fmt.Sscanf(q.GetAfter(), cursorForm, &f.after.urgency, &f.after.opened, &f.after.id); err != nil && q.GetAfter() != "" {
		return f, invalid.Input("pass the field next of the previous page", "after is not a cursor")
	}
	if f.below, err = model.ParsePath(cmp.Or(q.GetPath(), "/")); err != nil {
		return f, err
	}
	if f.state != "" && f.state != allStates {
		err = timeline.CheckState(f.state)
	}
	return f, err
}

func (f *filter) takesState(state string) bool {
	if f.state == "" {
		return state != timeline.Resolved
	}
	return f.state == allStates || f.state == state
}

// ListIncidents returns a page of incidents.
func (s *Server) ListIncidents(ctx context.Context, q *apiv1.ListIncidentsRequest) (*apiv1.ListIncidentsResponse, error) {
	f, err := filterOf(q)
	if err != nil {
		return nil, err
	}

	v := s.viewOf(auth.CallerOf(ctx).Principal)
	found := v.selected(&f)
	page := &apiv1.ListIncidentsResponse{Total: uint32(len(found)), Unreachable: v.unreachableNodes(f.below)}

	size, last := 0, f.after
	for _, in := range found {
		if f.after.id != "" && positionOf(in).compare(f.after) <= 0 {
			continue
		}
		if len(page.Incidents) == f.limit || size > pageBytes {
			page.Next = fmt.Sprintf(cursorForm, last.urgency, last.opened, last.id)
			break
		}

		summary := v.summary(in)
		page.Incidents = append(page.Incidents, summary)
		size += messageBytes + 20*len(summary.GetAlerts())
		last = positionOf(in)
	}
	return page, nil
}

// selected returns the incidents of a list, in order.
func (v *view) selected(f *filter) (found []*index.Stored) {
	for id := range v.all.ByID {
		in := v.incident(id)
		if in == nil || !f.takesState(in.State) || v.partOf(in) != nil {
			continue
		}
		if v.concerns(in, f.below) && v.hasAlert(in, f.alert) {
			found = append(found, in)
		}
	}
	slices.SortFunc(found, func(a, b *index.Stored) int { return positionOf(a).compare(positionOf(b)) })
	return found
}

// concerns reports whether an incident lives, or has an alert, at or below a path.
func (v *view) concerns(head *index.Stored, below model.Path) bool {
	lives := func(in *index.Stored) bool { return below.Contains(in.Context.Path) }
	isAbout := func(m member) bool {
		return below.Contains(m.incident.Here(m.Quote.Subject)) || below.Contains(m.incident.Here(m.Site))
	}
	return slices.ContainsFunc(v.family(head), lives) || slices.ContainsFunc(v.members(head), isAbout)
}

// hasAlert reports whether an alert is in an incident, or pages for it. The empty ID matches all.
func (v *view) hasAlert(head *index.Stored, id string) bool {
	if id == "" {
		return true
	}

	a, open := v.Alerts.Lookup(id)
	calls := open && a.Definition.Base() == builtin.IncidentWaiting && alerts.Visible(v.authorizer, v.who, a)
	return slices.ContainsFunc(v.family(head), func(in *index.Stored) bool {
		if m := in.Member(id); m != nil {
			return v.sees(in, m.Added)
		}
		return calls && a.Path.Base() == in.Context.Path.Base()
	})
}

// unreachableNodes names the nodes that may have opened incidents of which this one does not know.
func (v *view) unreachableNodes(below model.Path) (names []string) {
	reached := map[model.NodeID]bool{}
	lost := map[model.NodeID]string{}
	for _, path := range v.all.Folders {
		c, exists := v.Tree.Lookup(path)
		relevant := below.Contains(path) || path.Parent().Contains(below)
		if !exists || !relevant || !controller.Sees(v.authorizer, v.who, &c) {
			continue
		}
		if owner := subjects.OwnerOf(&c); index.Unreachable(v.Tree, path) == 0 {
			reached[owner.Node] = true
		} else {
			lost[owner.Node] = owner.Name
		}
	}

	for id, name := range lost {
		if !reached[id] {
			names = append(names, name)
		}
	}
	slices.Sort(names)
	return names
}
