package sites

import (
	"context"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/references"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/offsite"
	"banyan/tree"
)

// planMove validates the move of a site below a region.
func (s *Service) planMove(ctx context.Context, who access.Principal, from model.Path, given controller.Arguments) (*siteMove, error) {
	to, err := model.ParsePath(given.Text("to", ""))
	if err != nil {
		return nil, err
	}
	link, _, err := s.movableAt(who, from)
	if err != nil {
		return nil, err
	}

	m := &siteMove{
		From: from, To: to, Link: link.Path.Base(), By: runas.Encode(s.cfg.Tree, s.cfg.Router.Decider(), who), Force: given["force"].Bool(),
		Rights: given["rights"].IsNone() || given["rights"].Bool(), status: awaitingJoin,
	}
	_, m.Site, _ = s.cfg.Links.Provider(m.Link)
	if err := s.findRegion(ctx, who, m); err != nil {
		return nil, err
	}

	for _, other := range s.moves.all() {
		isSame := other.From == from && other.To == to && !other.Switched
		overlaps := other.From == from || other.To.Contains(to) || to.Contains(other.To)
		isChained := other.From.Contains(to) || from.Contains(other.To)
		if !isSame && (overlaps || isChained) {
			return nil, &model.Error{Kind: model.KindConflict, Detail: "another move concerns one of these paths", Remedy: "finish or cancel it; banyan moves lists it"}
		}
	}
	if _, taken := s.firstAt(to); taken && !s.hasArrived(m) {
		return nil, &model.Error{Kind: model.KindExists, Detail: "the new path is in use", Remedy: "give the full new path, including the name"}
	}
	return m, s.cfg.Router.CheckRestrictions(ctx, who, s.subtreeOf(m), m.Rights)
}

// movableAt returns the link and the mount of a site, if a principal may move it.
func (s *Service) movableAt(who access.Principal, path model.Path) (link, mount tree.Context, err error) {
	denied := model.Errorf(model.KindDenied, "denied by %s: moving a site needs administer on it, its link and its mount", s.cfg.Name)
	if !s.administers(who, path, "") {
		return link, mount, denied
	}
	point, _ := s.cfg.Links.PointOf(path)
	link, _, linked := s.cfg.Links.Provider(point.Link)
	mounts := links.MountsOf(s.cfg.Tree, point.Link)

	switch {
	case !linked || point.Path != path || len(mounts) == 0:
		err = &model.Error{Kind: model.KindInvalid, Detail: "this node mounts no site there", Remedy: "banyan mounts lists the paths"}
	case !s.administers(who, link.Path, controller.KindLink), !s.administers(who, mounts[0].Path, controller.KindMount):
		err = denied
	case path.Parent() == isolation.Workers, s.cfg.Links.InTenant(path):
		err = model.Errorf(model.KindUnsupported, "a worker or a tenant's probe cannot move below a region")
	case links.ApprovalOf(&link) == links.ApprovalAutomatic: // the region's link would let secrets through
		err = &model.Error{Kind: model.KindConflict, Detail: "no person has approved this probe", Remedy: "run `banyan probes approve " + point.Link + "` first"}
	case len(mounts) > 1:
		err = &model.Error{Kind: model.KindUnsupported, Detail: "its link has several mounts, and only one can follow", Remedy: "remove the others first"}
	default:
		mount = mounts[0]
	}
	return link, mount, err
}

// findRegion finds the nearest node above the new path, and asks whether it would invite the site.
func (s *Service) findRegion(ctx context.Context, who access.Principal, m *siteMove) error {
	for m.Region = m.To.Parent(); !m.Region.IsRoot(); m.Region = m.Region.Parent() {
		c, there := s.linksAt(m.Region)
		if !there || !s.sees(who, &c) {
			continue
		}
		if passes(c.Route, m.Site) {
			return model.Errorf(model.KindInvalid, "a site cannot move below itself")
		}
		if !s.administers(who, c.Path, c.Schema.Kind) || !s.administers(who, m.To, "") {
			return model.Errorf(model.KindDenied, "denied by %s: administer is needed on the new path, and on %s", s.cfg.Name, c.Path)
		}

		m.Via = c.Route[0].Node
		for _, hop := range s.cfg.Links.Explain(ctx, who, model.Address{Path: c.Path, Name: access.FunctionInviteProbe}, model.RightAdminister, c.Route) {
			if !hop.Known {
				return model.Errorf(model.KindUnavailable, "%s", hop.Text)
			}
			if !hop.Allowed {
				return model.Errorf(model.KindDenied, "the region cannot be asked to invite the site: %s", hop.Text)
			}
		}
		return nil
	}
	return &model.Error{Kind: model.KindInvalid, Detail: "the new path is not below a region that exports its /links", Remedy: "use a path like /regions/north/sites/kiel"}
}

// linksAt returns the /links of the node that is mounted at a path.
func (s *Service) linksAt(root model.Path) (tree.Context, bool) {
	path, _ := root.Join(controller.LinksPath) // too long a path gives the root, which is no context
	c, there := s.cfg.Tree.Lookup(path)
	return c, there && c.Schema.Kind == controller.KindLinks && !controller.Own(&c)
}

func passes(route tree.Route, node model.NodeID) bool {
	return slices.ContainsFunc(route, func(hop tree.Hop) bool { return hop.Node == node })
}

func (s *Service) firstAt(path model.Path) (first tree.Context, there bool) {
	s.cfg.Tree.Walk(path, nil, func(c *tree.Context) bool {
		first, there = *c, true
		return false
	})
	return first, there
}

// hasArrived reports whether what is at the new path comes from the site.
func (s *Service) hasArrived(m *siteMove) bool {
	c, _ := s.firstAt(m.To)
	return passes(c.Route, m.Site)
}

// subtreeOf returns a site's move as a references.Move, with all the contexts at its old path.
func (s *Service) subtreeOf(m *siteMove) *references.Move {
	move := &references.Move{From: m.From, To: m.To, Contexts: []model.Path{m.From}, Extends: true}
	s.cfg.Tree.Walk(m.From, nil, func(c *tree.Context) bool {
		move.Contexts = append(move.Contexts, c.Path)
		return true
	})
	return move
}

// reportMove lists what the switch would do now.
func (s *Service) reportMove(ctx context.Context, who access.Principal, m *siteMove) []references.Note {
	move := s.subtreeOf(m)
	notes := s.cfg.Router.Follow(ctx, who, move, m.Rights, true)
	if m.Rights { // a rule that hides a part of the site follows only at the switch
		for _, n := range s.cfg.Router.Follow(ctx, who, move, false, true) {
			if isGain(&n) && !slices.Contains(notes, n) {
				n.Detail += ", while both links are up"
				notes = append(notes, n)
			}
		}
	}

	region, _ := s.linksAt(m.Region)
	for _, hop := range region.Route {
		notes = append(notes, references.Note{
			Node: hop.Name, Outcome: references.Shared, Detail: "its users, routes, assignments and consumers get the site, as far as their patterns cover it",
		})
	}
	return slices.Concat(notes, s.tagChanges(who, m), s.settingsLeft(who, m))
}

func isGain(n *references.Note) bool {
	before, _ := model.ParseRight(n.Before)
	after, _ := model.ParseRight(n.After)
	return n.Outcome == references.RightsChange && after > before
}

// tagChanges compares the tags that the site inherits. Those of a node's /system are only for its own contexts.
func (s *Service) tagChanges(who access.Principal, m *siteMove) []references.Note {
	reader := tags.NewReader(s.cfg.Tree, s.cfg.Router.Decider(), who)
	system, _ := m.From.Join(controller.SystemPath)
	sources := []model.Path{system}
	for above := m.To.Parent(); !above.IsRoot(); above = above.Parent() {
		sources = append(sources, above)
	}

	after := model.Tags{}
	for _, path := range slices.Backward(sources) {
		if c, there := s.cfg.Tree.Lookup(path); there && s.sees(who, &c) {
			maps.Copy(after, proto.TagsOf(c.Extra))
		}
	}
	given, _ := model.ParseTags(controller.ArgumentsOf(s.carriedTerms(m)).Text(tags.SettingSiteTags, "")) // checked when they were set
	maps.Copy(after, given)
	return references.TagChanges(references.Note{Node: s.cfg.Name, Path: m.From}, reader.At(m.From), after)
}

// settingsLeft lists what was tuned on the old link and mount, and that the region's invitation does not carry.
func (s *Service) settingsLeft(who access.Principal, m *siteMove) (notes []references.Note) {
	link, mount, err := s.movableAt(who, m.From)
	if err != nil {
		return nil
	}
	note := func(c *tree.Context, isTuning func(name string) bool) {
		for _, declared := range c.Schema.Settings {
			if isTuning(declared.Name) && !c.SettingNamed(declared.Name).Equal(declared.Default) {
				notes = append(notes, references.Note{
					Node: s.cfg.Name, Path: c.Path, Setting: declared.Name, Outcome: references.NotRewritten, Detail: "set " + declared.Name + " again at the region",
				})
			}
		}
	}

	note(&link, func(name string) bool { return name == links.SettingBeat || name == offsite.SettingKeepBackups })
	note(&mount, func(name string) bool {
		return !slices.Contains([]string{controller.SettingLink, controller.SettingPath, links.SettingExport}, name) && !s.carries(m, name)
	})
	return notes
}
