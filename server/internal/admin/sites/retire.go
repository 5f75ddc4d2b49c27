package sites

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/enrolment"
	"banyan/server/internal/federation/links"
	"banyan/store"
	"banyan/tree"
)

const opRetire = "retire"

var historyFolder = model.MustPath("/history")

// site is a linked node, with all that this node has of it.
type site struct {
	peer     model.NodeID   // zero if nobody has joined
	points   []model.Path   // of its mounts
	toRemove []tree.Context // to remove: its links, mounts and exports, and its context in a tenant
	shared   []tree.Context // exports that other links have too
	links    []string
	meters   []adoption // if its history is kept
}

// Retire removes a site that this node mounts.
func (s *Service) Retire(ctx context.Context, q *apiv1.RetireRequest) (*apiv1.RetireResponse, error) {
	path, err := model.ParsePath(q.GetPath())
	if err != nil {
		return nil, err
	}
	who := auth.CallerOf(ctx).Principal
	found, err := s.findSite(ctx, who, path)
	if err != nil {
		return nil, s.auditIfDenied(ctx, opRetire, path, err)
	}

	late := false
	if !q.GetDryRun() && !q.GetDeleteHistory() {
		if late, err = s.cfg.History.CatchUp(ctx); err != nil {
			return nil, controller.About(err, opRetire, model.Address{Path: path})
		}
	}
	items, err := s.inventory(ctx, who, found, q.GetDeleteHistory())
	for _, point := range found.points {
		if lag := s.cfg.History.CopyLag(point, late); lag != "" && !q.GetDeleteHistory() {
			items.add(outcomeRemoved, "samples", point, "the last ones may be only on the site's own machine, because %s", lag)
		}
	}
	if err == nil && !q.GetDryRun() {
		err = s.retire(ctx, path, found, q.GetDeleteHistory())
	}
	if err != nil {
		return nil, controller.About(err, opRetire, model.Address{Path: path})
	}
	return &apiv1.RetireResponse{Items: items}, nil
}

// findSite returns the site that is mounted at a path, if a principal administers all of it.
func (s *Service) findSite(ctx context.Context, who access.Principal, path model.Path) (*site, error) {
	administers := func(path model.Path, kind string) error {
		return s.cfg.Router.Decide(who, access.Entity{Path: path, Kind: kind}, model.RightAdminister, true).Err(opRetire, model.Address{Path: path})
	}
	if err := administers(path, ""); err != nil {
		return nil, err
	}

	mounts := controller.DirectlyBelow(s.cfg.Tree, controller.MountsPath)
	at := slices.IndexFunc(mounts, func(m tree.Context) bool { return m.SettingNamed(controller.SettingPath).Text() == path.String() })
	if at < 0 {
		return s.formerSiteAt(ctx, who, path)
	}
	if path.Parent() == isolation.Workers {
		return nil, &model.Error{Kind: model.KindUnsupported, Detail: "it is a worker, whose tenants would be lost", Remedy: "delete its tenants, then remove its mount and its link"}
	}

	found := s.siteOf(mounts[at].SettingNamed(controller.SettingLink).Text(), mounts)
	for _, c := range slices.Concat(found.toRemove, found.shared) {
		if administers(c.Path, c.Schema.Kind) != nil {
			return nil, model.Errorf(model.KindDenied, "denied by %s: retiring a site needs administer on its links, mounts and exports", s.cfg.Name)
		}
	}
	return found, nil
}

// formerSiteAt returns a site that is no longer mounted, if this node still has a copy of its history, or a
// setting that the principal sees and that names it.
func (s *Service) formerSiteAt(ctx context.Context, who access.Principal, path model.Path) (*site, error) {
	inUse := false
	s.cfg.Tree.Walk(path, nil, func(*tree.Context) bool {
		inUse = true
		return false
	})
	if inUse {
		return nil, s.notMounted(who, path)
	}

	copied, err := s.cfg.History.CopiedBelow(ctx, path)
	var settings inventory
	s.addSettings(&settings, who, path)
	if err != nil || copied.Series+len(settings) == 0 {
		return nil, cmp.Or(err, s.notMounted(who, path))
	}
	if !s.cfg.Router.Decide(who, access.Entity{Path: historyFolder}, model.RightConfigure, true).Allowed { // the copy is the node's, not the site's
		return nil, model.Errorf(model.KindDenied, "denied by %s: deleting a history copy needs configure on %s", s.cfg.Name, historyFolder)
	}
	return &site{points: []model.Path{path}}, nil
}

func (s *Service) notMounted(who access.Principal, path model.Path) error {
	system, _ := path.Join(controller.SystemPath)
	if c, there := s.cfg.Tree.Lookup(system); there && len(c.Route) > 1 && s.sees(who, &c) {
		node := c.Route[len(c.Route)-2].Name
		return &model.Error{Kind: model.KindUnsupported, Detail: "a site is retired at the node that mounts it", Remedy: "sign in at " + node + ", and use its path there"}
	}
	return &model.Error{Kind: model.KindInvalid, Detail: "no site is mounted there", Remedy: "banyan mounts lists the paths"}
}

// siteOf collects what belongs to the peer of a link, which may have further links with this node.
func (s *Service) siteOf(name string, mounts []tree.Context) *site {
	found := &site{links: []string{name}}
	_, found.peer, _ = s.cfg.Links.Provider(name)
	for _, link := range controller.DirectlyBelow(s.cfg.Tree, controller.LinksPath) {
		samePeer := !found.peer.IsZero() && link.SettingNamed(links.SettingPeer).Text() == found.peer.String()
		if link.Path.Base() == name || samePeer {
			found.toRemove = append(found.toRemove, link)
			found.links = append(found.links, link.Path.Base())
		}
	}

	for _, mount := range mounts {
		if !slices.Contains(found.links, mount.SettingNamed(controller.SettingLink).Text()) {
			continue
		}
		point, _ := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text()) // the mount's controller has checked it
		found.toRemove = append(found.toRemove, mount)
		found.points = append(found.points, point)
		if probe, is := isolation.ProbeOfMount(s.cfg.Tree, &mount); is {
			if c, there := s.cfg.Tree.Lookup(probe.Context()); there {
				found.toRemove = append(found.toRemove, c)
			}
		}
	}

	for _, export := range controller.DirectlyBelow(s.cfg.Tree, controller.ExportsPath) {
		all := controller.SplitList(export.SettingNamed(controller.SettingLinks).Text())
		switch others := found.otherLinks(&export); {
		case len(others) == len(all):
		case len(others) == 0:
			found.toRemove = append(found.toRemove, export)
		default:
			found.shared = append(found.shared, export)
		}
	}
	return found
}

// otherLinks returns the links of an export that do not lead to the site.
func (found *site) otherLinks(export *tree.Context) []string {
	all := controller.SplitList(export.SettingNamed(controller.SettingLinks).Text())
	return slices.DeleteFunc(all, func(name string) bool { return slices.Contains(found.links, name) })
}

// retire removes the site's contexts in one commit, and then deletes what is stored elsewhere.
func (s *Service) retire(ctx context.Context, path model.Path, found *site, deleteHistory bool) error {
	what := "keeping its history"
	if deleteHistory {
		what = "deleting its history"
	}
	changes := audit.AuditChanges(auditRow(ctx, opRetire, path, what, audit.OutcomeDone))
	for i := range found.toRemove {
		c := &found.toRemove[i]
		if c.Schema.Kind == controller.KindLink {
			if err := s.cfg.Links.MayForget(c); err != nil {
				return err
			}
		}
		changes = append(changes, store.Remove{Target: store.ByID(c.ID), Below: true})
	}
	changes = append(changes, s.changesOf(found.meters)...)
	changes = append(changes, enrolment.Retired(found.points)...)
	for i := range found.shared {
		export := &found.shared[i]
		others := store.Setting{Name: controller.SettingLinks, Value: model.String(strings.Join(found.otherLinks(export), ","))}
		changes = append(changes, store.Set{Target: store.ByID(export.ID), Settings: []store.Setting{others}, Expected: export.Version})
	}

	ctx, cancel := context.WithTimeout(context.WithoutCancel(ctx), finishTimeout)
	defer cancel()
	s.cfg.Links.Settle(ctx) // it may just have been moved
	if err := s.cfg.History.Remember(ctx); err != nil {
		return err
	}
	if _, err := s.cfg.Commits.Do(ctx, store.Commit{Changes: changes}); err != nil {
		return err
	}
	s.cfg.Links.Settle(ctx)

	var err error
	for _, point := range found.points {
		err = errors.Join(err, s.cfg.Router.Ledger.Abandon(ctx, point), s.cfg.History.Retire(ctx, point, deleteHistory))
	}
	if !found.peer.IsZero() {
		err = errors.Join(err, s.cfg.Backups.Drop(found.peer))
	}
	if err != nil {
		return &model.Error{Kind: model.KindUnavailable, Detail: "the site was removed, but not all that is stored of it", Err: err}
	}
	return nil
}
