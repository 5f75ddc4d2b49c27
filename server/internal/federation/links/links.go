package links

import (
	"bytes"
	"context"
	"crypto/x509"
	"maps"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/store"
	"banyan/tree"
	"banyan/tree/subscription"

	"github.com/hashicorp/go-hclog"
)

// Links keeps the running links, exported views and mounted mirrors in step with their contexts in
// the tree.
type Links struct {
	Config  Config
	hooks   Hooks
	Self    tree.Hop
	Tree    *tree.Tree
	Store   *store.Store
	Commits *controller.Commits
	Log     hclog.Logger
	Kinds   controller.Kinds
	Hub     *peering.Hub
	Leaf    *pki.Leaf
	wake    chan struct{}      // capacity 1: links, exports or mounts changed
	settled chan chan struct{} // callers of Settle waiting for a reconcile

	// loadedRows holds the mirror rows loaded from disk until their mounts are created. Only Mounts
	// and the first Reconcile use it.
	loadedRows map[model.ContextID][]peering.Row

	withdrawals *withdrawalLog

	Interests *interests
	renewals  *renewals
	nodeCalls map[string]nodeCall // by name; not changed once the node runs
	traffic   *dailyTraffic
	reaches   map[uint64][]model.Path // subtrees covered by each view; guarded by mu

	forgot atomic.Bool   // a mirror was purged, along with its tombstones
	Purged chan struct{} // capacity 1: the same, for the module withdrawal

	// published is the change number at which link variables were last published; 0 for never. Only
	// the reconcile loop uses it.
	published uint64
	// lastAnnounced is /links:announce as of the last reconcile.
	lastAnnounced []string
	// expected holds the time by which each link should be back after a planned restart. It is read at
	// startup.
	expected map[string]time.Time

	clones sync.Map // the *cloneRecord of each link, by its ID

	Rehearsed *Rehearsals
	Reverted  atomic.Bool // a consumer has shown that this machine was reverted to a snapshot of its memory

	redeeming sync.Mutex // held while an invitation is checked and redeemed
	pinning   sync.Mutex // held while a pinned root CA is replaced

	mu          sync.RWMutex // guards all below
	Running     map[model.ContextID]*Mount
	points      map[model.Path]router.MountPoint // of Running
	below       map[string][]model.Path          // mounts by their link
	mounted     map[string][]access.Mount        // their mount points; replaced, never changed
	PinnedRoots map[model.NodeID][]*x509.Certificate
	views       map[uint64]*subscription.View

	Permits map[string]peering.Permitted // consumers' enrolment policies received since the start, by link and export

	Readmitted map[string]time.Time // by link: until when any epoch of the peer is accepted
}

// Observe triggers a reconcile when a link, export or mount has changed.
func (l *Links) Observe(changed []tree.Context, removed []tree.Tombstone) {
	concerned := false
	for i := range changed {
		concerned = concerned || ofLinks(changed[i].Path)
	}
	for i := range removed {
		concerned = concerned || ofLinks(removed[i].Path)
	}
	if concerned {
		l.Config.Policies.Changed()
		controller.Signal(l.wake)
	}
}

func ofLinks(path model.Path) bool {
	return controller.LinksPath.Contains(path) || controller.ExportsPath.Contains(path) || controller.MountsPath.Contains(path)
}

// Reconcile makes the running links match their settings. Rights have already been updated by
// Observe.
func (l *Links) Reconcile(ctx context.Context) {
	if l.forgot.Swap(false) {
		l.trim(ctx)
	}
	roots := make(map[model.NodeID][]*x509.Certificate)
	used := make(map[model.ContextID]bool)
	views := make(map[uint64]*subscription.View)
	l.pinning.Lock() // otherwise the root CAs read here could overwrite one that is pinned meanwhile
	head := l.Tree.ChangeHead()
	rows := controller.DirectlyBelow(l.Tree, controller.LinksPath)
	mounts := mountsByLink(l.Tree)
	l.mu.Lock()
	l.mounted = pointsOf(mounts)
	l.below = make(map[string][]model.Path, len(mounts))
	for link, list := range mounts {
		for i := range list {
			l.below[link] = append(l.below[link], list[i].Path)
		}
	}
	l.mu.Unlock()
	wanted := make([]peering.LinkConfig, 0, len(rows))
	for i := range rows {
		c := &rows[i]
		cfg, ok := l.configOf(ctx, c, roots)
		if !ok {
			continue
		}
		if cfg.Role == pki.RoleConsumer {
			cfg.Mounts = l.mountsFor(ctx, &cfg, mounts[cfg.Name], c.SettingNamed(SettingPeerName).Text(), used)
		} else {
			cfg.Exports = l.exportsFor(cfg.Name, views)
		}
		wanted = append(wanted, cfg)
	}
	l.mu.Lock()
	maps.DeleteFunc(l.reaches, func(id uint64, _ []model.Path) bool { return views[id] == nil })
	l.PinnedRoots, l.views = roots, views // drops unused views
	l.mu.Unlock()
	l.pinning.Unlock()
	l.applyPolicies(rows, mounts) // set enrolment policies before sessions start, since a session sends its policy first
	l.announceChanges()
	l.Hub.Reconcile(wanted)
	l.Rehearsed.settle(func(link string) bool {
		return slices.ContainsFunc(wanted, func(c peering.LinkConfig) bool { return c.Name == link && !c.Refused })
	})
	l.dropMounts(ctx, used)
	controller.Signal(l.Interests.wake)
	l.hooks.Reconciled(ctx, rows)
	l.PublishChanged(rows, mounts)
	l.publishUnlinked(mounts)
	l.published = head
}

// configOf builds a link's configuration. It returns false for a link that no node has joined.
func (l *Links) configOf(ctx context.Context, c *tree.Context, roots map[model.NodeID][]*x509.Certificate) (peering.LinkConfig, bool) {
	cfg := peering.LinkConfig{ID: c.ID, Name: c.Path.Base(), Dials: c.SettingNamed(SettingDials).Bool(), Addresses: SplitAddresses(c.SettingNamed(SettingAddresses).Text())}
	peer, err := model.ParseNodeID(c.SettingNamed(SettingPeer).Text())
	if c.Schema.Kind != controller.KindLink || err != nil {
		return cfg, false
	}
	root, err := l.rootOf(peer, c.SettingNamed(SettingRoots).Bytes())
	if err != nil {
		l.Log.Error("the root that is pinned for a link cannot be read", "link", cfg.Name, "error", err)
		return cfg, false
	}
	roots[peer] = append(roots[peer], root)
	cfg.Known = knownEpoch(c)
	cfg.ServerName = c.SettingNamed(SettingServerName).Bool()
	cfg.Grace = l.graceAtStart(cfg.Name)
	cfg.FollowMembers = c.SettingNamed(SettingFollowMembers).Bool()
	cfg.Members = controller.SplitList(c.SettingNamed(SettingPeerMembers).Text())
	cfg.Peer = peer
	cfg.Role = RoleOf(c)
	cfg.Proxy = l.ProxyOf(ctx, c)
	cfg.Beat = c.SettingNamed(SettingBeat).Duration()
	switch {
	case c.SettingNamed(SettingRevoked).Bool():
		cfg.Refused, cfg.Refusal = true, pki.Revoked
		cfg.Purged = l.Config.PurgedAll(ctx, c.ID)
	case ApprovalOf(c) == ApprovalWaiting:
		cfg.Refused, cfg.Refusal = true, pki.Unapproved
	case !c.SettingNamed(auth.SettingEnabled).Bool():
		cfg.Refused, cfg.Refusal = true, pki.Disabled
	}
	return cfg, true
}

// rootOf parses a node's pinned root CA, reusing an already parsed one. With a thousand links,
// parsing would dominate a reconcile.
func (l *Links) rootOf(node model.NodeID, raw []byte) (*x509.Certificate, error) {
	known, _ := l.Roots(node)
	for _, root := range known {
		if bytes.Equal(root.Raw, raw) {
			return root, nil
		}
	}
	return x509.ParseCertificate(raw)
}

// RoleOf returns this node's role on a link.
func RoleOf(c *tree.Context) pki.Role {
	if c.SettingNamed(SettingRole).Text() == RoleConsumer {
		return pki.RoleConsumer
	}
	return pki.RoleProvider
}

// Roots returns the root CAs pinned for a node.
func (l *Links) Roots(node model.NodeID) ([]*x509.Certificate, error) {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return l.PinnedRoots[node], nil
}

// MayForget refuses to remove the link of a disconnected consumer unless it is revoked. A consumer
// drops its data only when told to, and a node that has forgotten the link can only reject it as
// unknown. A revoked link can be removed at any time, even if the consumer was never told.
func (l *Links) MayForget(c *tree.Context) error {
	if RoleOf(c) == pki.RoleConsumer || c.SettingNamed(SettingRevoked).Bool() || c.SettingNamed(SettingPeer).Text() == "" {
		return nil
	}
	r, _ := l.Tree.Read(model.Address{Path: c.Path, Name: VariableState})
	switch peering.State(r.Sample.Value.Text()) {
	case peering.StateUp, peering.StatePartial, peering.StateIdle, peering.StateStalled:
		if r.Sample.Quality.Level == model.Good {
			return nil // the peer is connected, so it will be notified
		}
	}
	return &model.Error{
		Kind: model.KindConflict, Detail: "the other node is not connected, so it would keep the exported data, marked as stale",
		Remedy: "run `banyan call " + c.Path.String() + ":revoke` first, which makes it drop the data when it next connects; then remove the link",
	}
}

// Revoke ends a link permanently. Once it returns, the peer can no longer connect.
func (l *Links) Revoke(ctx context.Context, at *tree.Context) error {
	_, err := l.Commits.Do(ctx, store.Commit{Changes: []store.Change{store.Set{
		Target: store.ByID(at.ID), Settings: []store.Setting{{Name: SettingRevoked, Value: model.Bool(true)}},
	}}})
	if err == nil {
		l.Settle(ctx)
	}
	return err
}

// Provider returns the named link and its provider's ID, if this node is the consumer.
func (l *Links) Provider(name string) (tree.Context, model.NodeID, bool) {
	path, err := controller.LinksPath.Child(name)
	if err != nil {
		return tree.Context{}, model.NodeID{}, false
	}
	c, exists := l.Tree.Lookup(path)
	if !exists || c.Schema.Kind != controller.KindLink || RoleOf(&c) != pki.RoleConsumer {
		return c, model.NodeID{}, false
	}
	peer, err := model.ParseNodeID(c.SettingNamed(SettingPeer).Text())
	return c, peer, err == nil
}

// Freshness returns the freshness of a mounted path, hop by hop.
func (l *Links) Freshness(path model.Path, route tree.Route) ([]peering.HopFreshness, model.Time) {
	return l.Hub.FreshnessOf(path, route)
}
