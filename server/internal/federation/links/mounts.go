package links

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"sync/atomic"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/router"
	"banyan/server/internal/events/search"
	"banyan/store"
	"banyan/store/mirror"
	"banyan/tree"
)

// Mount is a running mirror.
type Mount struct {
	router.MountPoint
	ID     model.ContextID // of its context below /mounts
	peer   model.NodeID
	mirror *peering.Mirror
	Owners search.Owners // nodes whose contexts it mirrors
	store  *mirror.Mirror
	cancel context.CancelFunc
	done   chan struct{}

	permission *peering.Permission // the mirror's policy; used only by Reconcile
}

// Peer returns the provider.
func (m *Mount) Peer() model.NodeID { return m.peer }

// Losses is as in peering.Mirror.
func (m *Mount) Losses() uint64 { return m.mirror.Losses() }

// Revoked is as in peering.Mirror.
func (m *Mount) Revoked() bool { return m.mirror.Revoked() }

// PurgeConfirmed is as in peering.Mirror.
func (m *Mount) PurgeConfirmed() bool { return m.mirror.PurgeConfirmed() }

// Notice is as in peering.Mirror.
func (m *Mount) Notice() peering.Notice { return m.mirror.Notice() }

// Mute is as in peering.Mirror.
func (m *Mount) Mute() []peering.MuteNode { return m.mirror.Mute() }

// File returns the stored mirror.
func (m *Mount) File() *mirror.Mirror { return m.store }

// Mounts returns the mirrors to load at start-up.
func (l *Links) Mounts(puts []tree.Put) []mirror.Mount {
	var mounts []mirror.Mount
	for i := range puts {
		put := &puts[i]
		if put.Schema.Kind != controller.KindMount {
			continue
		}
		c := tree.Context{Schema: put.Schema, Settings: put.Settings}
		path, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
		if err != nil {
			continue
		}
		mounts = append(mounts, mirror.Mount{ID: put.ID, Path: path, Each: func(row *mirror.Row, count int) {
			if l.loadedRows[put.ID] == nil {
				l.loadedRows[put.ID] = make([]peering.Row, 0, count)
			}
			l.loadedRows[put.ID] = append(l.loadedRows[put.ID], peering.Row{
				ID: row.ID, Path: row.Path, Label: row.Label, Schema: row.Schema, Settings: row.Settings, Version: row.Version,
				Change: row.ProviderChange, Local: row.Change, Route: row.Route, Extra: row.Extra,
			})
		}})
	}
	return mounts
}

// MarkStale marks what was loaded below the mounts as stale. Their mirrors will do so too, but the
// node serves before those are running.
func (l *Links) MarkStale(ctx context.Context, mounts []mirror.Mount) error {
	var markers []tree.Overlay
	for _, mount := range mounts {
		rows := l.loadedRows[mount.ID]
		if len(rows) == 0 || len(rows[0].Route) == 0 {
			continue
		}
		file, err := l.Store.Mirrors().Mirror(ctx, mount.ID, mount.Path)
		if err != nil {
			return err
		}

		peer := rows[0].Route[0]
		markers = append(markers, tree.Overlay{
			Path: mount.Path, Since: file.State().Heard, Hop: l.Self.Name + " > " + peer.Name, Nodes: tree.Ends{l.Self.Node, peer.Node},
		})
		markers = append(markers, file.Outages()...)
	}

	slices.SortFunc(markers, func(a, b tree.Overlay) int { return cmp.Compare(b.Since, a.Since) }) // the last one for a path wins
	l.Tree.ReplaceOverlays(func(tree.Overlay) bool { return false }, markers)
	return nil
}

// mountsFor returns the mounts of a consumer's link, creating missing mirrors. A mount that was
// moved is left out until its old mirror is gone.
func (l *Links) mountsFor(ctx context.Context, cfg *peering.LinkConfig, set []tree.Context, peerName string, used map[model.ContextID]bool) []peering.Mount {
	var mounts []peering.Mount
	for _, c := range set {
		path, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
		if err != nil {
			continue
		}
		export := c.SettingNamed(SettingExport).Text()
		l.mu.RLock()
		m := l.Running[c.ID]
		l.mu.RUnlock()
		switch {
		case m != nil && !m.matches(path, cfg.Name, export, cfg.Peer):
			controller.Signal(l.wake)
			continue
		case m == nil:
			if m, err = l.newMount(ctx, c.ID, router.MountPoint{Path: path, Link: cfg.Name, Export: export}, cfg.Peer, peerName); err != nil {
				l.Log.Error("opening a mount's cache failed", "mount", c.Path, "error", err)
				continue
			}
		}
		m.mirror.Bound(l.memoryOf(&c, path))
		used[c.ID] = true
		mounts = append(mounts, peering.Mount{Name: c.Path.Base(), Export: export, Mirror: m.mirror})
	}
	return mounts
}

// matches reports whether a mount still matches its settings. The empty export name is compared
// literally, since it may stand for a different export.
func (m *Mount) matches(path model.Path, link, export string, peer model.NodeID) bool {
	sameSource := m.Link == link && m.Export == export && m.peer == peer
	return m.Path == path && sameSource
}

// newMount opens a mount's stored mirror, starts writing to it, and adds the mount to Running.
func (l *Links) newMount(ctx context.Context, id model.ContextID, at router.MountPoint, peer model.NodeID, peerName string) (*Mount, error) {
	stored, err := l.Store.Mirrors().Mirror(ctx, id, at.Path)
	if err != nil {
		return nil, err
	}
	runCtx, cancel := context.WithCancel(context.WithoutCancel(ctx))
	m := &Mount{MountPoint: at, ID: id, peer: peer, store: stored, cancel: cancel, done: make(chan struct{})}
	m.Owners = search.Owners{Tree: l.Tree, Below: at.Path, Self: peer, Sets: new(atomic.Uint64)}
	state := stored.State()
	place := peering.Place{View: state.View, Epoch: state.Epoch, Chain: state.Chain, Changes: state.Position, Heard: state.Heard}
	rows := l.loadedRows[id]
	delete(l.loadedRows, id)
	if len(rows) == 0 {
		place = peering.Place{Heard: state.Heard}
	}
	m.mirror = peering.NewMirror(peering.MirrorConfig{
		Tree: l.Tree, Mount: at.Path, Self: l.Self, Peer: tree.Hop{Node: peer, Name: peerName}, Keeper: mirrorWriter{id, stored, l},
		Room: l.contextsLeft, KeepOutages: stored.KeepOutages, Outages: stored.Outages(),
		Admit: l.admitterOf(at.Path, peer), FixedName: l.InTenant(at.Path) || l.hasLocalName(at.Link),
	}, rows, place)
	go func() {
		defer close(m.done)
		if err := stored.Run(runCtx); err != nil {
			l.Log.Warn("a mount's cache is no longer being written", "mount", at.Path, "error", err)
		}
	}()
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Running[id] = m
	l.points[at.Path] = at
	return m, nil
}

// dropMounts purges unused mirrors, and relocates those whose path has changed. The tombstones of
// both are not stored, so consumers that reconnect must compare everything.
func (l *Links) dropMounts(ctx context.Context, used map[model.ContextID]bool) {
	dropped := make(map[model.ContextID]*Mount)
	l.mu.Lock()
	for id, m := range l.Running {
		if !used[id] && !l.suspended(id, m) {
			dropped[id] = m
			delete(l.Running, id)
		}
	}
	clear(l.points)
	for _, m := range l.Running {
		l.points[m.Path] = m.MountPoint
	}
	l.mu.Unlock()
	if len(dropped) == 0 {
		return
	}
	for id, m := range dropped {
		if l.relocate(ctx, m) {
			continue
		}
		m.mirror.Purge()
		m.cancel()
		<-m.done
		if err := l.Store.Mirrors().Drop(id); err != nil {
			l.Log.Warn("deleting a mount's cache failed", "error", err)
		}
	}
	l.trim(ctx)
}

// relocate moves the mirror of a mount that differs from its settings only in its path, and reports
// whether it did. The next reconcile starts its feed.
func (l *Links) relocate(ctx context.Context, m *Mount) bool {
	c := l.contextOf(m.ID)
	link, linked := l.LinkNamed(m.Link)
	if c == nil || !linked {
		return false
	}
	to, err := model.ParsePath(c.SettingNamed(controller.SettingPath).Text())
	peer, _ := model.ParseNodeID(link.SettingNamed(SettingPeer).Text())
	if err != nil || !m.matches(m.Path, c.SettingNamed(controller.SettingLink).Text(), c.SettingNamed(SettingExport).Text(), peer) {
		return false
	}

	rows, moved := m.mirror.MoveTo(to)
	if !moved {
		return false
	}
	m.store.Confirm(m.mirror.Place().Heard, false)
	m.cancel()
	<-m.done

	state := m.store.State()
	state.Heard = m.mirror.Place().Heard
	m.store.Keep(nil, storedRows(rows), state)
	l.loadedRows[m.ID] = rows
	if _, err := l.newMount(ctx, m.ID, router.MountPoint{Path: to, Link: m.Link, Export: m.Export}, peer, link.SettingNamed(SettingPeerName).Text()); err != nil {
		l.Log.Error("opening a mount's cache failed", "mount", c.Path, "error", err)
	}
	controller.Signal(l.wake)
	return true
}

// trim advances the horizon after a mount's tombstones were lost, forcing returning consumers to
// compare.
func (l *Links) trim(ctx context.Context) {
	trim := store.Commit{Class: store.ClassSettings, Changes: []store.Change{store.Trim{Horizon: l.Tree.ChangeHead() + 1}}}
	if _, err := l.Commits.Do(ctx, trim); err != nil {
		l.Log.Warn("recording the removal of a mount's data failed", "error", err)
	}
}

// suspended reports whether a mount is unchanged and only its link is out of use. Its data then
// stays, marked stale.
func (l *Links) suspended(id model.ContextID, m *Mount) bool {
	c := l.contextOf(id)
	if c == nil {
		return false
	}
	unchanged := c.SettingNamed(controller.SettingLink).Text() == m.Link &&
		c.SettingNamed(SettingExport).Text() == m.Export &&
		c.SettingNamed(controller.SettingPath).Text() == m.Path.String()
	return unchanged && l.hasLink(m.Link)
}

func (l *Links) contextOf(id model.ContextID) *tree.Context {
	for _, path := range l.Tree.ByID(id) {
		if c, exists := l.Tree.Lookup(path); exists && controller.Own(&c) {
			return &c
		}
	}
	return nil
}

func (l *Links) hasLink(name string) bool {
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return false
	}
	_, exists := l.Tree.Lookup(path)
	return exists
}

// mirrorWriter passes a mirror's changes to the store.
type mirrorWriter struct {
	mount model.ContextID
	to    *mirror.Mirror
	links *Links
}

// Forget deletes the stored mirror, including its tombstones.
func (k mirrorWriter) Forget() {
	k.to.Forget()
	k.links.withdrawals.update(k.mount, func(all *mirror.Withdrawals) { all.AddAll(k.links.Tree.ChangeHead() + 1) })
	k.links.forgot.Store(true)
	controller.Signal(k.links.wake)
	controller.Signal(k.links.Purged)
}

// Keep queues changes for the store.
func (k mirrorWriter) Keep(gone []peering.Gone, rows []peering.Row, at peering.Place) {
	k.links.withdrawals.note(k.mount, gone, rows)
	removals := make([]mirror.Removal, len(gone))
	for i, g := range gone {
		removals[i] = mirror.Removal{ID: g.ID, Path: g.Path, Version: g.Version, Change: g.Local, Withdrawn: g.Withdrawn}
	}
	k.to.Keep(removals, storedRows(rows), mirror.State{Chain: at.Chain, Position: at.Changes, View: at.View, Epoch: at.Epoch, Heard: at.Heard})
}

func storedRows(rows []peering.Row) []mirror.Row {
	stored := make([]mirror.Row, len(rows))
	for i, r := range rows {
		stored[i] = mirror.Row{
			ID: r.ID, Path: r.Path, Label: r.Label, Schema: r.Schema, Settings: r.Settings, Version: r.Version,
			ProviderChange: r.Change, Change: r.Local, Route: r.Route, Extra: r.Extra,
		}
	}
	return stored
}

// CheckMount refuses a mount point that is not free. except is the mount being checked.
func CheckMount(in controller.View, text string, except model.Path) error {
	path, err := model.ParsePath(text)
	if err != nil {
		return err
	}
	if path.IsRoot() {
		return &model.Error{Kind: model.KindInvalid, Detail: "the root cannot be a mount point", Remedy: "use a path like /sites/berlin"}
	}
	for _, other := range controller.DirectlyBelow(in, controller.MountsPath) {
		taken, err := model.ParsePath(other.SettingNamed(controller.SettingPath).Text())
		overlaps := taken.Contains(path) || path.Contains(taken)
		if err == nil && other.Path != except && overlaps {
			return model.Errorf(model.KindExists, "%s overlaps with %s, the mount point of %s", path, taken, other.Path.Base())
		}
	}
	for _, place := range controller.OwnPlaces {
		if place.Path.Contains(path) || path.Contains(place.Path) {
			return model.Errorf(model.KindInvalid, "%s is reserved for this node's own contexts", path)
		}
	}
	tenant, inTenant := isolation.Above(in, path)
	if inTenant {
		if err := isolation.AdmitMountPoint(in, &tenant, path, except); err != nil {
			return err
		}
	}
	// No local context may lie at or below the mount point, and only folders above it.
	blocked := model.Path{}
	in.Walk(path, nil, func(c *tree.Context) bool {
		if controller.Own(c) {
			blocked = c.Path
		}
		return blocked.IsRoot()
	})
	top := model.Root
	if inTenant {
		top = tenant.Path
	}
	for up := path; blocked.IsRoot() && up != top && !up.IsRoot(); up = up.Parent() {
		if c, exists := in.Lookup(up); exists && controller.Own(&c) && c.Schema.Kind != controller.KindFolder {
			blocked = up
		}
	}
	if !blocked.IsRoot() {
		return model.Errorf(model.KindExists, "%s is one of this node's own contexts: a mount point must be free", blocked)
	}
	return nil
}

// AllMounts returns the mounts that exist now.
func (l *Links) AllMounts() []*Mount {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Collect(maps.Values(l.Running))
}

// MountsByID returns the running mounts by the IDs of their contexts.
func (l *Links) MountsByID() map[model.ContextID]*Mount {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return maps.Clone(l.Running)
}
