package server

import (
	"context"
	"crypto/x509"
	"time"

	"banyan/doorstep"
	"banyan/follow"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/tree"
)

// linksConfig is what links are made of.
type linksConfig struct {
	Env
	Options   *Config
	Doors     doors
	Frames    *doorstep.Frames
	Authority *pki.Authority
	Sealer    *pki.Sealer
	Audit     *auditor
	Policies  *policies
	Router    *Router
}

// Hooks are how the packages that build on links take part in their life cycle. All are required.
type Hooks struct {
	// Run works beside the links until ctx ends.
	Run func(ctx context.Context) error
	// Reconciled is called after the running links were made to match their contexts.
	Reconciled func(ctx context.Context, links []tree.Context)
	// Values returns further variables of a link.
	Values func(link *tree.Context) map[string]model.Value
	// Lost is called when a link has no connection.
	Lost func(link string)
	// Provider is called with each new status of a link to a provider, and Mount then for each of
	// its mounts; feed is nil where the link does not carry the mount.
	Provider func(link string, status *peering.Status)
	Mount    func(mount model.ContextID, feed *peering.FeedStatus)
	// Stopping is called before the mounts are closed.
	Stopping func()
}

// newLinks makes the links of a node. Connect must be called before they are used.
func newLinks(cfg linksConfig) (*links, error) {
	leaf, err := cfg.Authority.LinkLeaf(pki.LeafConfig{Lifetime: cfg.Options.Certificates.Link, Clock: cfg.Now, Logger: cfg.Log.Named("pki")})
	if err != nil {
		return nil, err
	}
	l := &links{
		node: cfg, self: tree.Hop{Node: cfg.ID, Name: cfg.Name}, tree: cfg.Tree, store: cfg.Store, commits: cfg.Commits, kinds: cfg.Kinds,
		log: cfg.Log.Named("links"), leaf: leaf, wake: make(chan struct{}, 1), settled: make(chan chan struct{}),
		kept: make(map[model.ContextID][]peering.Row), mounts: make(map[model.ContextID]*mount), permits: make(map[string]peering.Permitted),
		roots: make(map[model.NodeID][]*x509.Certificate), views: make(map[uint64]*follow.View), reaches: make(map[uint64][]model.Path),
		readmitted: make(map[string]time.Time),
	}
	l.rehearsals = &rehearsals{links: l, lease: rehearsalLease, running: make(map[string]*rehearsing)}
	return l, nil
}

// Connect makes the hub. The caller fills in the handlers for events, enrolment, backups and
// diagnosis; the rest is set here.
func (l *links) Connect(hub peering.HubConfig, hooks Hooks) {
	cfg := &l.node
	hub.Self, hub.Epoch, hub.Chain, hub.Tree = l.self, cfg.Store.Epoch(), cfg.Store.ChangeChain(), cfg.Tree
	hub.Certificate, hub.Pins, hub.Frames = l.leaf.Current, l, cfg.Frames
	hub.Logger, hub.Now, hub.Software = cfg.Log, cfg.Now, cfg.Version
	hub.Beat, hub.Reconnect, hub.Dial, hub.Lines = cfg.Options.Beat, cfg.Options.Reconnect, l.dialer(), &l.rehearsals.lines
	hub.Execute, hub.Look, hub.Explain, hub.Changed = l.serve, l.look, l.explainTo, l.publish
	hub.Meet, hub.Succeed, hub.Twins, hub.Permitted = l.meet, l.succeed, l.twins, l.permitted
	hub.Wished = func() { signal(l.interests.wake) }
	for _, r := range cfg.Store.Restores() {
		hub.Restores = append(hub.Restores, peering.RestoreID(r.ID))
	}
	l.hooks, l.hub = hooks, peering.NewHub(hub)
	l.interests, l.carried = newInterests(l), newCarried(l.hub.Carried)
}

// contextsLeft is how many more contexts the tree may have.
func (l *links) contextsLeft() int {
	have, _ := l.tree.Count()
	return l.node.Options.Ceilings.Contexts - have
}
