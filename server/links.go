package server

import (
	"bytes"
	"context"
	"crypto/x509"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/follow"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/store"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// links makes what the tree says of links, exports and mounts true: it keeps peering.Hub's links, the views that are exported, and the mirrors that
// are mounted.
type links struct {
	node    linksConfig
	hooks   Hooks
	self    tree.Hop
	tree    *tree.Tree
	store   *store.Store
	commits *Commits
	log     hclog.Logger
	kinds   Kinds
	hub     *peering.Hub
	leaf    *pki.Leaf
	wake    chan struct{}      // capacity 1: links, exports or mounts changed
	settled chan chan struct{} // somebody waits until what is set runs

	// kept are the rows of mirrors that were loaded, until their mounts are made. For Mounts and the first reconcile.
	kept map[model.ContextID][]peering.Row

	interests *interests
	carried   *carried
	reaches   map[uint64][]model.Path // where what a view shows lies; guarded by mu

	forgot atomic.Bool // a mirror was purged, and its removals are forgotten with it

	// published is the change number as of which what links say of themselves was published; 0 for never. For reconcile.
	published uint64

	rehearsals *rehearsals

	redeeming sync.Mutex // held while an invitation is looked at and taken
	pinning   sync.Mutex // held while a root takes the place of another

	mu     sync.RWMutex // guards all below
	mounts map[model.ContextID]*mount
	points []mountPoint
	below  map[string][]model.Path // mounts by their link
	roots  map[model.NodeID][]*x509.Certificate
	views  map[uint64]*follow.View

	permits map[string]peering.Permitted // by link and export: what consumers let this node enrol, as far as they told since its start

	readmitted map[string]time.Time // by link: until when any life of the provider is taken
}

// Observe wakes the reconciling when something of links changed.
func (l *links) Observe(changed []tree.Context, removed []tree.Tombstone) {
	concerned := false
	for i := range changed {
		concerned = concerned || ofLinks(changed[i].Path)
	}
	for i := range removed {
		concerned = concerned || ofLinks(removed[i].Path)
	}
	if concerned {
		l.node.Policies.Changed()
		signal(l.wake)
	}
}

func ofLinks(path model.Path) bool {
	return linksPath.Contains(path) || exportsPath.Contains(path) || mountsPath.Contains(path)
}

// reconcile makes what runs what is set. Rights were told before; here connections follow.
func (l *links) reconcile(ctx context.Context) {
	if l.forgot.Swap(false) {
		l.trim(ctx)
	}
	var wanted []peering.LinkConfig
	roots := make(map[model.NodeID][]*x509.Certificate)
	used := make(map[model.ContextID]bool)
	views := make(map[uint64]*follow.View)
	l.pinning.Lock() // else what is read here may take the place of what is pinned meanwhile
	head, rows, mounts := l.tree.ChangeHead(), directlyBelow(l.tree, linksPath), mountsByLink(l.tree)
	l.mu.Lock()
	l.below = make(map[string][]model.Path, len(mounts))
	for link, list := range mounts {
		for i := range list {
			l.below[link] = append(l.below[link], list[i].Path)
		}
	}
	l.mu.Unlock()
	for i := range rows {
		c := &rows[i]
		cfg, ok := l.configOf(ctx, c, roots)
		if !ok {
			continue
		}
		if cfg.Role == pki.RoleConsumer {
			cfg.Mounts = l.mountsFor(ctx, &cfg, mounts[cfg.Name], c.SettingNamed(settingPeerName).Text(), used)
		} else {
			cfg.Exports = l.exportsFor(cfg.Name, views)
		}
		wanted = append(wanted, cfg)
	}
	l.mu.Lock()
	maps.DeleteFunc(l.reaches, func(id uint64, _ []model.Path) bool { return views[id] == nil })
	l.roots, l.views = roots, views // a view that is in use no more is forgotten
	l.mu.Unlock()
	l.pinning.Unlock()
	l.allow(rows, mounts) // before sessions begin, which say it first of all
	l.hub.Reconcile(wanted)
	l.rehearsals.settle(func(link string) bool {
		return slices.ContainsFunc(wanted, func(c peering.LinkConfig) bool { return c.Name == link && !c.Refused })
	})
	l.dropMounts(ctx, used)
	signal(l.interests.wake)
	l.hooks.Reconciled(ctx, rows)
	l.publishChanged(rows, mounts)
	l.published = head
}

// configOf reads a link. One that nobody has joined is not run.
func (l *links) configOf(ctx context.Context, c *tree.Context, roots map[model.NodeID][]*x509.Certificate) (peering.LinkConfig, bool) {
	cfg := peering.LinkConfig{Name: c.Path.Base(), Dials: c.SettingNamed(settingDials).Bool(), Addresses: splitList(c.SettingNamed(settingAddresses).Text())}
	peer, err := model.ParseNodeID(c.SettingNamed(settingPeer).Text())
	if c.Schema.Kind != KindLink || err != nil {
		return cfg, false
	}
	root, err := l.rootOf(peer, c.SettingNamed(settingRoots).Bytes())
	if err != nil {
		l.log.Error("the root that is pinned for a link cannot be read", "link", cfg.Name, "error", err)
		return cfg, false
	}
	roots[peer] = append(roots[peer], root)
	cfg.Known = knownLife(c)
	cfg.Peer, cfg.Role, cfg.Proxy, cfg.Beat = peer, roleOf(c), l.proxyOf(ctx, c), c.SettingNamed(settingBeat).Duration()
	switch {
	case c.SettingNamed(settingRevoked).Bool():
		cfg.Refused, cfg.Refusal = true, pki.Revoked
	case !c.SettingNamed(settingEnabled).Bool():
		cfg.Refused, cfg.Refusal = true, pki.Disabled
	}
	return cfg, true
}

// rootOf is a root that is pinned for a node. One that was read before is not read again: with a thousand links that would be most of a reconcile.
func (l *links) rootOf(node model.NodeID, raw []byte) (*x509.Certificate, error) {
	known, _ := l.Roots(node)
	for _, root := range known {
		if bytes.Equal(root.Raw, raw) {
			return root, nil
		}
	}
	return x509.ParseCertificate(raw)
}

func roleOf(c *tree.Context) pki.Role {
	if c.SettingNamed(settingRole).Text() == roleConsumer {
		return pki.RoleConsumer
	}
	return pki.RoleProvider
}

// Roots are the roots pinned for a node.
func (l *links) Roots(node model.NodeID) ([]*x509.Certificate, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.roots[node], nil
}

// mayForget refuses to remove the link of a consumer that is away and was not revoked: what it has is withdrawn by telling it, and a node that has
// forgotten the link can tell it nothing but that it is a stranger. A link that was revoked goes at any time, told or not: that takes a word more.
func (l *links) mayForget(c *tree.Context) error {
	if roleOf(c) == pki.RoleConsumer || c.SettingNamed(settingRevoked).Bool() || c.SettingNamed(settingPeer).Text() == "" {
		return nil
	}
	r, _ := l.tree.Read(model.Address{Path: c.Path, Name: variableState})
	switch peering.State(r.Sample.Value.Text()) {
	case peering.StateUp, peering.StatePartial, peering.StateIdle, peering.StateStalled:
		if r.Sample.Quality.Level == model.Good {
			return nil // it is told
		}
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: "the other node is not there to hear of it, and would keep what it was shown, as stale",
		Remedy: "`banyan call " + c.Path.String() + ":revoke` is told at its next contact, and what it has goes then; after that the link can be removed",
	}
}

// revoke ends a link for good. When it returns the other node is let in no more.
func (l *links) revoke(ctx context.Context, at *tree.Context) error {
	_, err := l.commits.Do(ctx, store.Commit{Changes: []store.Change{store.Set{
		Target: store.ByID(at.ID), Settings: []store.Setting{{Name: settingRevoked, Value: model.Bool(true)}},
	}}})
	if err == nil {
		l.settle(ctx)
	}
	return err
}

// provider is the provider of a link, and the link.
func (l *links) provider(name string) (tree.Context, model.NodeID, bool) {
	path, err := linksPath.Child(name)
	if err != nil {
		return tree.Context{}, model.NodeID{}, false
	}
	c, there := l.tree.Lookup(path)
	if !there || c.Schema.Kind != KindLink || roleOf(&c) != pki.RoleConsumer {
		return c, model.NodeID{}, false
	}
	peer, err := model.ParseNodeID(c.SettingNamed(settingPeer).Text())
	return c, peer, err == nil
}

// Freshness is how fresh what is mounted at a path is.
func (l *links) Freshness(path model.Path, route tree.Route) ([]peering.HopFreshness, model.Time) {
	return l.hub.FreshnessOf(path, route)
}
