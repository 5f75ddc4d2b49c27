package links

import (
	"context"
	"crypto/x509"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/tree"
	"banyan/tree/subscription"
)

// Config holds the dependencies of Links.
type Config struct {
	controller.Env
	Options   *config.Config
	Doors     config.OpenDoors
	Frames    *connlimit.Frames
	Authority *pki.Authority
	Sealer    *pki.Sealer
	Audit     *audit.Log
	Authors   *runas.Remote
	Policies  *auth.Policies
	Router    *router.Router
	// Quotas is first called when a tenant has a probe.
	Quotas func() Quotas
	// PurgedAll reports whether a revoked link has been purged.
	PurgedAll func(ctx context.Context, link model.ContextID) bool
	// Mute is as in peering.HubConfig.
	Mute func() []peering.MuteNode
}

// Hooks let the packages that build on links take part in their life cycle. All are required.
type Hooks struct {
	// Run works beside the links until ctx ends.
	Run func(ctx context.Context) error
	// Reconciled is called after the running links were made to match their contexts.
	Reconciled func(ctx context.Context, links []tree.Context)
	// Values returns additional variables of a link.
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

// New makes the links of a node. Connect must be called before they are used.
func New(cfg Config) (*Links, error) {
	leaf, err := cfg.Authority.LinkLeaf(pki.LeafConfig{Lifetime: cfg.Options.Certificates.Link, Clock: cfg.Now, Logger: cfg.Log.Named("pki")})
	if err != nil {
		return nil, err
	}
	l := &Links{
		Config: cfg, Self: tree.Hop{Node: cfg.ID, Name: cfg.Name}, Tree: cfg.Tree, Store: cfg.Store, Commits: cfg.Commits, Kinds: cfg.Kinds,
		Log: cfg.Log.Named("links"), Leaf: leaf, wake: make(chan struct{}, 1), settled: make(chan chan struct{}),
		Purged:     make(chan struct{}, 1),
		loadedRows: make(map[model.ContextID][]peering.Row), Running: make(map[model.ContextID]*Mount), Permits: make(map[string]peering.Permitted),
		points:      make(map[model.Path]router.MountPoint),
		PinnedRoots: make(map[model.NodeID][]*x509.Certificate), views: make(map[uint64]*subscription.View), reaches: make(map[uint64][]model.Path),
		Readmitted: make(map[string]time.Time), nodeCalls: map[string]nodeCall{},
	}
	l.renewals = &renewals{links: l, byLink: map[string]*renewal{}}
	ServeNodeCall(l, callRedirect, l.serveRedirection)
	l.Rehearsed = &Rehearsals{links: l, Lease: RehearsalLease, running: make(map[string]*injection)}
	return l, nil
}

// Connect makes the hub. The caller fills in the handlers for events, enrolment, backups and
// diagnosis; the rest is set here.
func (l *Links) Connect(hub peering.HubConfig, hooks Hooks) {
	cfg := &l.Config
	hub.Self = l.Self
	hub.Epoch = cfg.Store.Epoch()
	hub.Chain = cfg.Store.ChangeChain()
	hub.Tree = cfg.Tree
	hub.Certificate = l.Leaf.Current
	hub.CertificateFor = l.Leaf.For
	hub.Pins = l
	hub.Frames = cfg.Frames
	hub.Logger = cfg.Log
	hub.Now = cfg.Now
	hub.Software = cfg.Version
	hub.Release = releases.Current.String()
	hub.Outdated = isOutdated
	hub.Beat = cfg.Options.Beat
	hub.Reconnect = cfg.Options.Reconnect
	hub.Dial = l.dialer()
	hub.Lines = &l.Rehearsed.lines
	hub.Execute = l.Serve
	hub.Look = l.AnswerLook
	hub.Explain = l.ExplainTo
	hub.Changed = l.publish
	hub.Meet = l.Meet
	hub.Succeed = l.pinRotatedRoot
	hub.Twins = l.reportTwins
	hub.Reverted = l.reportRevert
	hub.Permitted = l.Permitted
	hub.Members = l.OwnAddresses
	hub.Learned = l.storeMembers
	hub.Stored = l.storedMembers
	hub.Authors = l.serveAuthors
	hub.Cloned = l.hasClones
	hub.Mute = cfg.Mute
	hub.Wished = func() { controller.Signal(l.Interests.wake) }
	if cfg.Cluster != nil {
		hub.Confirm = cfg.Cluster.Confirm
	}
	for _, r := range cfg.Store.Restores() {
		hub.Restores = append(hub.Restores, peering.RestoreID(r.ID))
	}
	l.hooks, l.Hub = hooks, peering.NewHub(hub)
	l.Interests = newInterests(l)
	l.traffic = newDailyTraffic(l.Hub.Carried)
}

// contextsLeft returns how many more contexts the tree may hold.
func (l *Links) contextsLeft() int {
	have, _ := l.Tree.Count()
	return l.Config.Options.Ceilings.Contexts - have
}
