package endpoint

import (
	"cmp"
	"slices"
	"strings"

	"banyan/access"
	"banyan/internal/text/tenantpath"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/alerting/alerts/index"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// owner is a node whose alert definitions are in this tree.
type owner struct {
	name    string
	root    model.Path // where its tree is, on the shortest route
	visible bool       // the caller may see alerts of one of its definitions
}

// owners maps the node IDs in events to nodes.
type owners struct {
	byID     map[string]*owner
	subjects *subjects.Index
}

// owners finds this node and all nodes whose definitions are mounted here.
func (s *Server) owners(f *filter) owners {
	all := map[string]*owner{s.ID.String(): {name: s.Name}}
	s.Tree.Walk(model.Root, nil, func(c *tree.Context) bool {
		if c.Schema.Kind != access.KindAlert {
			return true
		}
		o := all[s.ID.String()]
		if n := len(c.Route); n > 0 {
			hop, root := c.Route[n-1], rootOf(c.Path)
			o = all[hop.Node.String()]
			if o == nil {
				o = &owner{name: hop.Name, root: root}
				all[hop.Node.String()] = o
			} else if len(root.String()) < len(o.root.String()) {
				o.root = root
			}
		}
		o.visible = o.visible || f.decider.MayMatchBelow(f.who, c.Path) && !f.hides(c)
		return true
	})
	return owners{all, s.Subjects}
}

// hides reports whether an access rule explicitly hides a context, as opposed to no rule applying.
func (f *filter) hides(c *tree.Context) bool {
	d := f.decider.Decide(access.Question{Principal: f.who, Entity: access.Entity{Path: c.Path, Kind: c.Schema.Kind}, Need: model.RightView})
	return !d.Allowed && d.Rule != 0
}

// rootOf returns the parent of the "alerts" folder that contains a definition. For a definition
// elsewhere it returns the definition's own path. That is longer than the true root, which the
// built-in definitions give, so it loses in Server.owners.
func rootOf(definition model.Path) model.Path {
	for path := definition.Parent(); !path.IsRoot(); path = path.Parent() {
		if path.Base() == "alerts" {
			return path.Parent()
		}
	}
	return definition
}

// locate sets an alert's owner, and the local paths of its subject and its definition, from a transition.
// The definition is the root if it was removed and the event does not name it.
func (all owners) locate(e *apiv1.Event, a *index.Alert) {
	o := cmp.Or(all.byID[e.GetNode()], &owner{name: e.GetNode()})
	here := func(name string) model.Path {
		path, _ := model.ParsePath(field(e, name))
		path, _ = o.root.Join(path)
		return path
	}
	a.Node = cmp.Or(field(e, lifecycle.FieldNode), o.name)
	if _, isProbe := tenantpath.HomeOf(o.root); isProbe { // its events have its own name, and its open alerts that of its link
		a.Node = o.name
	}
	a.Path, a.Removed = all.subjects.Follow(o.root, here(lifecycle.FieldPath), field(e, subjects.FieldAnchor))
	a.Definition, _ = model.ParsePath(e.GetPath())
	switch named := field(e, lifecycle.FieldDefinition); {
	case named == "":
	case e.GetPath() == "":
		a.Definition = here(lifecycle.FieldDefinition)
	case strings.HasSuffix(e.GetPath(), named):
		a.Path, a.Removed = all.subjects.SubjectOf(e.GetPath(), func(name string) string { return field(e, name) })
	}
}

// noteCoverage adds what the event logs cannot tell of a period: the times that retention has
// deleted, and devices whose alerts the caller does not get.
func (s *Server) noteCoverage(stats *apiv1.AlertStats, f *filter, p period, all owners) {
	stats.Restricted = len(s.Index.LeftOut(f.decider, f.who, f.below)) > 0
	s.noteRetention(stats, f, p, all)
}

// noteRetention adds the times of a period that retention has deleted.
func (s *Server) noteRetention(stats *apiv1.AlertStats, f *filter, p period, all owners) {
	for _, o := range all.byID {
		// A node above the path counts too: it may have definitions on what it has mounted.
		if !f.below.Contains(o.root) && !o.root.Contains(f.below) {
			continue
		}
		if !o.visible {
			continue
		}
		// A user who reads transitions from a log may know how far back it reaches.
		log, _ := o.root.Join(controller.EventsPath)
		dropped := s.Variable(log, "dropped")
		oldest := s.Variable(log, "oldest")
		switch {
		case dropped.IsNone():
			stats.RetentionUnknown = append(stats.RetentionUnknown, o.name)
		case dropped.Int64() == 0:
		case oldest.IsNone(): // nothing is left
			stats.Expired = append(stats.Expired, &apiv1.AlertExpiry{Node: o.name, Before: p.until.String()})
		case oldest.Time() > p.from:
			stats.Expired = append(stats.Expired, &apiv1.AlertExpiry{Node: o.name, Before: oldest.Time().String()})
		}
	}
	slices.Sort(stats.RetentionUnknown)
	slices.SortFunc(stats.Expired, func(a, b *apiv1.AlertExpiry) int { return cmp.Compare(a.GetNode(), b.GetNode()) })
}
