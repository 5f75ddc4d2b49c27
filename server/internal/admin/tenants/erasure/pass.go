package erasure

import (
	"context"
	"maps"
	"slices"
	"strings"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/server/internal/workflows/incidents/timeline"
	"banyan/store"
	"banyan/tree"
)

// pass erases what this node has of one tenant.
type pass struct {
	*Config
	marker *marker
	homes  []model.Path
	// nameInUse means that the tree has a tenant of that name, so that paths do not say whose data it is.
	nameInUse bool
	gone      map[model.ContextID]bool
	probes    []model.NodeID // those that are not linked again
}

// passFor finds out what a marker stands for here. It takes no marker's word for anything that is in the
// tree, or that belongs to a node outside the marker's own part of the tree.
func (s *Service) passFor(m *marker) *pass {
	t := s.cfg.Tree
	p := &pass{Config: &s.cfg, marker: m, homes: homesOf(t, m.root, m.Name), gone: map[model.ContextID]bool{}}
	inside, outside := map[model.NodeID]bool{}, map[model.NodeID]bool{}
	var markers []tree.Context
	t.Walk(model.Root, nil, func(c *tree.Context) bool {
		if m.root.Contains(c.Path) {
			inside[c.ID.Node] = true
			if c.Schema.Kind == kindMarker && !m.Moved {
				markers = append(markers, *c)
			}
		} else {
			outside[c.ID.Node] = true
		}
		p.nameInUse = p.nameInUse || c.Schema.Kind == isolation.Kind && c.Path.Base() == m.Name
		return true
	})

	ids := m.ids()
	for i := range markers { // copied history has the IDs from before its moves too
		if earlier, valid := markerOf(t, &markers[i]); valid && earlier.Moved && earlier.Name == m.Name && earlier.At <= m.At {
			ids = append(ids, earlier.ids()...)
		}
	}
	if !p.nameInUse && !m.Moved {
		ids = append(ids, IDsBelow(t, p.homes...)...)
	}
	for _, id := range ids {
		isForeign := outside[id.Node] && !inside[id.Node]
		if !isForeign && len(t.ByID(id)) == 0 {
			p.gone[id] = true
		}
	}
	p.probes = slices.DeleteFunc(slices.Clone(m.Probes), func(node model.NodeID) bool { return inside[node] || outside[node] })
	return p
}

// run reports whether the pass is complete. Events come first, because they are readable until then.
func (p *pass) run(ctx context.Context) (complete bool, err error) {
	if err := Events(ctx, &p.Env, p.Logs, slices.Collect(maps.Keys(p.gone)), p.probes); err != nil || p.marker.Moved {
		return err == nil, err
	}
	for _, probe := range p.probes {
		if err := p.Backups.Drop(probe); err != nil {
			return false, err
		}
	}
	if err := p.eraseStored(ctx); err != nil {
		return false, err
	}
	if p.nameInUse {
		return true, p.eraseCopiesByID(ctx)
	}
	return p.eraseHistory(ctx)
}

// eraseStored deletes the tenant's part of node.db.
func (p *pass) eraseStored(ctx context.Context) error {
	var changes []store.Change
	for _, in := range incidentsAbout(p.Incidents, p.homes) {
		if in.OpenedAt <= p.marker.At || !p.nameInUse {
			changes = append(changes, store.Remove{Target: controller.Target(&in.Context), Below: true})
		}
	}

	ids := map[string]bool{}
	for id := range p.gone {
		ids[id.String()] = true
	}
	isOwn := p.marker.root.IsRoot()
	err := p.Store.AllRecords(ctx, func(r store.PutRecord) {
		byID := ContextID.MatchString(r.Key)
		outlives := strings.HasPrefix(r.Space, "usage-") || r.Space == "revocations"
		if !outlives && (byID || isOwn && !p.nameInUse) && Belongs(&r, p.homes[0], ids) {
			changes = append(changes, store.DeleteRecord{Space: r.Space, Key: r.Key})
		}
	})
	if err != nil {
		return err
	}
	if err := commit(ctx, &p.Env, changes...); err != nil || !isOwn {
		return err
	}

	users := controller.UsersPath.String() + "/" + p.marker.Name + "."
	return p.EraseChanges(ctx, p.marker.At, func(path model.Path) bool {
		return p.homes[0].Contains(path) || strings.HasPrefix(path.String(), users)
	})
}

// incidentsAbout returns the incidents of this node, outside some homes, whose alerts are all about those homes.
func incidentsAbout(all *index.Index, homes []model.Path) (found []*index.Stored) {
	isAboutOthers := func(m *timeline.Member) bool { return !within(homes, m.Quote.Subject) && !within(homes, m.Quote.Path) }
	for _, in := range all.Snapshot().Own {
		onlyAbout := len(in.Members) > 0 && len(in.Includes) == 0 && !slices.ContainsFunc(in.Members, isAboutOthers)
		if onlyAbout && !within(homes, in.Context.Path) {
			found = append(found, in)
		}
	}
	return found
}

// eraseHistory deletes all history at the tenant's paths.
func (p *pass) eraseHistory(ctx context.Context) (complete bool, err error) {
	for _, home := range p.homes {
		if err := p.History.Retire(ctx, home, true); err != nil {
			return false, err
		}
	}
	tenant, _ := isolation.Root.Child(p.marker.Name) // it is a valid name
	home, err := p.marker.root.Join(isolation.Home(tenant, p.marker.Worker))
	if err != nil {
		return false, err
	}
	return p.History.Forget(ctx, home)
}

// eraseCopiesByID deletes the tenant's copied history, and spares that of a later tenant at the same path.
// A node deletes its own before it accepts such a tenant.
func (p *pass) eraseCopiesByID(ctx context.Context) error {
	keys, err := p.History.Archive().UnmountedCopies(ctx, p.homes)
	if err != nil {
		return err
	}
	return p.History.Archive().Erase(ctx, slices.DeleteFunc(keys, func(key archive.Key) bool {
		isOfTenant := p.gone[key.Context] || slices.Contains(p.probes, key.Context.Node) || subjects.IsOlder(key.Context, p.marker.id)
		return !isOfTenant || !within(p.homes, key.Path)
	}))
}
