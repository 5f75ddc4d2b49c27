package server

import (
	"context"
	"errors"
	"sync"
	"time"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/failover"
	"banyan/internal/net/connlimit"
	"banyan/internal/sys/memlimit"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/admin/leavers"
	"banyan/server/internal/admin/support"
	"banyan/server/internal/admin/system"
	"banyan/server/internal/admin/tenants"
	"banyan/server/internal/admin/tenants/transfer"
	"banyan/server/internal/admin/tunnels"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/mutenodes"
	"banyan/server/internal/alerting/status"
	"banyan/server/internal/collection/cabling"
	"banyan/server/internal/collection/devicehub"
	"banyan/server/internal/collection/push"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/migration"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/router"
	"banyan/server/internal/core/runas"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/events/correlation"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/backups"
	"banyan/server/internal/federation/fleet"
	"banyan/server/internal/federation/linkadmin"
	"banyan/server/internal/federation/upgrades"
	"banyan/server/internal/federation/withdrawal"
	"banyan/server/internal/serving/acme"
	"banyan/server/internal/serving/api"
	"banyan/server/internal/serving/broker"
	"banyan/server/internal/serving/catalog"
	"banyan/server/internal/serving/signin"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/query"
	"banyan/server/internal/timeseries/receiver"
	"banyan/server/internal/workflows/models"
	"banyan/server/internal/workflows/tasks"
	"banyan/store"
	"banyan/store/mirror"
	"banyan/tree"

	"github.com/hashicorp/go-hclog"
)

// Node is one node. It starts, stops and connects its modules, and has no features of its own.
type Node struct {
	log        hclog.Logger
	started    time.Time
	store      *store.Store
	tree       *tree.Tree
	subjects   *subjects.Index
	commits    *controller.Commits
	kinds      controller.Kinds
	cfg        config.Config
	authority  *pki.Authority
	sealer     *pki.Sealer
	committer  committer
	checkpoint *mirror.Checkpoint
	profiles   *profiles.Registry
	listeners  config.OpenDoors
	frames     *connlimit.Frames // rate-limits HTTP/2 frames on all listeners
	closing    sync.Once         // closes the store

	role
	stuck bool // some tasks did not end

	modules []controller.Module // in the order of registration

	audit       *audit.Log
	auth        *auth.Auth
	authors     *runas.Remote
	leavers     *leavers.Service
	signIn      *signin.SSO
	jobKeys     *push.JobKeys
	brokers     *broker.Storage
	acme        *acme.Manager
	router      *router.Router
	logs        *eventrecorder.Logs
	searcher    *search.Searcher
	devices     *devicehub.Hub
	withdrawal  *withdrawal.Service
	history     *history.History
	query       *query.Engine
	receivers   *receiver.Receivers
	models      *models.Models
	backups     *backups.Backups
	peers       *linkadmin.Federation
	correlation *correlation.Correlation
	checks      *checks.Service
	alerts      *alerts.Service
	status      *status.Service
	mute        *mutenodes.Service
	fleet       *fleet.Fleet
	upgrades    *upgrades.Service
	support     *support.Service
	tunnels     *tunnels.Service
	tasks       *tasks.Service
	tenants     *tenants.Service
	transfers   *transfer.Worker
	topology    *cabling.Topology
	cluster     *cluster.Cluster
	api         *api.API
	catalog     *catalog.Catalog
	system      *system.System
	memory      *system.MemoryWatch

	releases      *releases.Node
	migration     *migration.Migration
	newRun        []store.Change            // the changes that add this version to the history; empty if it has run before
	deviceSchemas map[model.SchemaHash]bool // the schemas that devices are created with

	// driversWith makes the built-in drivers for other profiles. It is nil if the program brings its own.
	driversWith func(*profiles.Registry) []devices.Driver
}

// New opens a node's directory, begins its epoch, loads its tree, and listens. No request is
// answered before Run. The caller must call Run or Close.
func New(ctx context.Context, cfg config.Config) (*Node, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	if failover.IsMember(cfg.Data) {
		return nil, model.Errorf(model.KindUnsupported, "%s belongs to a cluster member, which a Server runs", cfg.Data)
	}
	return newNode(ctx, cfg, role{})
}

func newNode(ctx context.Context, cfg config.Config, as role) (*Node, error) {
	n := &Node{cfg: cfg, role: as, log: cfg.Logger, started: cfg.Now(), kinds: controller.Kinds{}, listeners: config.OpenDoors{}, frames: connlimit.NewFrames()}
	for _, step := range []func(context.Context) error{n.openStore, n.watchMemory, n.openCommits, n.openProfiles, n.compose, n.register, n.load, n.listen} {
		if err := step(ctx); err != nil {
			return nil, errors.Join(err, n.Close())
		}
	}
	return n, nil
}

func (n *Node) openStore(ctx context.Context) error {
	err := failover.CheckSingle(n.cfg.Data)
	if err != nil {
		return err
	}
	if n.authority, err = pki.Load(n.cfg.Data); err != nil {
		return err
	}
	if now := n.cfg.Now(); now.After(n.authority.Root().NotAfter) {
		if err := system.RescueRoot(n.authority, &n.cfg, now); err != nil {
			return err
		}
	}
	if n.sealer, err = pki.LoadSealer(n.cfg.Data); err != nil {
		return err
	}
	files := storeConfig(&n.cfg, n.ID(), n.sealer)
	files.Forked = n.forked
	if n.term != nil {
		n.store, n.authority.Share = n.term.Store, n.term.Share
	} else if n.store, err = store.Open(ctx, files); err != nil {
		return err
	}
	if n.releases, n.newRun, err = releases.Open(ctx, n.store, n.cfg.Version, n.started); err != nil {
		return err
	}
	n.subjects = subjects.New(n.kinds)
	n.tree = tree.New(tree.Config{Now: n.cfg.Now, Observer: n.subjects, FirstChange: n.store.FirstChange(), RingSamples: ringSamples(memlimit.Size())})
	n.subjects.Attach(n.tree)
	n.checkpoint = mirror.NewCheckpoint(mirror.CheckpointConfig{Mirrors: n.store.Mirrors(), Tree: n.tree})
	n.checkpoint.CompressWhen(func() bool { return n.releases.AllRun(releases.Format6) })
	return nil
}

// openCommits opens the event logs and makes the write path for settings and events.
func (n *Node) openCommits(ctx context.Context) error {
	var err error
	if n.term != nil {
		n.logs = eventrecorder.New(n.env(), n.term.Logs)
	} else if n.logs, err = eventrecorder.Open(ctx, n.env()); err != nil {
		return err
	}
	n.committer, err = n.newCommitter(failover.Config{
		Store: n.store, Logs: n.logs.Stores(), Retention: n.logs.Retention, Numbers: n.tree,
		Logger: n.log.Named("commits"), Now: n.cfg.Now, Full: n.measure,
	})
	if err != nil {
		return err
	}
	n.logs.Connect(n.committer)
	n.commits = controller.NewCommits(controller.CommitsConfig{
		To: n.committer, Store: n.store, Tree: n.tree, Now: n.cfg.Now, Admit: n.admitCommit, Committed: n.logs.Committed,
	})
	return nil
}

func (n *Node) listen(context.Context) error {
	if n.term == nil {
		return n.listeners.Open(&n.cfg)
	}
	n.listeners.Guard(&n.cfg, n.term.Listeners())
	return nil
}

// restoredBeforeServing is how many mirrored variables get their last values before the node serves,
// which takes about a tenth of a second.
const restoredBeforeServing = 100_000

// restoreRest restores the last values of the remaining mirrored variables, once the links run.
func (n *Node) restoreRest(ctx context.Context) error {
	n.peers.Settle(ctx)
	if samples := n.checkpoint.RestoreRest(ctx); samples > 0 {
		n.log.Info("loaded the last values of mounts", "samples", samples)
	}
	<-ctx.Done() // a task that ends stops the node
	return nil
}

// load fills the tree with what is stored.
func (n *Node) load(ctx context.Context) error {
	own, err := n.store.Own(ctx)
	if err != nil {
		return err
	}
	if len(own) == 0 {
		return &model.Error{Kind: model.KindNotFound, Op: "open " + n.cfg.Data, Detail: "no node was made there", Remedy: "use `banyan init` first"}
	}
	mounts := n.peers.Mounts(own)
	if err := n.peers.LoadWithdrawals(ctx, mounts); err != nil {
		return err
	}
	contexts, err := n.store.Load(ctx, own, mounts, n.tree)
	if err != nil {
		return err
	}
	if err := n.peers.MarkStale(ctx, mounts); err != nil {
		return err
	}
	n.subjects.Loaded(n.tree)
	if err := n.router.Ledger.Load(ctx); err != nil {
		return err
	}
	if err := n.authors.Load(ctx); err != nil {
		return err
	}
	samples := n.checkpoint.RestoreSome(restoredBeforeServing)
	n.auth.Policies.Changed()
	n.commits.Tell()
	n.log.Info("loaded", "contexts", contexts, "samples", samples, "epoch", n.store.Epoch())
	return nil
}

// Run serves until ctx ends or an essential task fails, and then closes everything. That takes at
// most ten seconds, unless the disk hangs.
func (n *Node) Run(ctx context.Context) error {
	// The tasks that write to disk outlive the services that use them.
	base, baseCtx := controller.NewTasks(context.WithoutCancel(ctx))
	base.Start(baseCtx, "commits", n.committer.Run)
	base.Start(baseCtx, "checkpoint", n.checkpoint.Run)
	base.Start(baseCtx, "pulse", n.commits.Pulse.Run)
	err := n.migration.Start(ctx)
	if err == nil {
		err = n.finishRestore(ctx)
	}
	if err == nil {
		err = n.transfers.Complete(ctx)
	}
	if err == nil {
		err = new(n.env()).StartModules(ctx, n.modules)
	}
	if err == nil {
		err = n.settle(baseCtx, n.serve(ctx, baseCtx))
	} else if ctx.Err() != nil && errors.Is(err, ctx.Err()) {
		err = nil // stopped while starting; the next start makes the remaining commits
	}
	base.Cancel()
	<-base.Ended()
	return errors.Join(err, base.Err(), n.Close())
}

// ErrReload is in the result of Run if the node has to be created and run again, as Server does.
var ErrReload = controller.ErrReload

// settle makes the changes for which the tasks have ended with ErrReload, unless some still run.
func (n *Node) settle(ctx context.Context, ended error) error {
	switch {
	case !errors.Is(ended, ErrReload):
	case n.stuck:
		return failover.ErrStuck
	default:
		n.transfers.Settle(ctx)
	}
	return ended
}

// serve runs the tasks of all modules, until ctx or the base ends.
func (n *Node) serve(ctx, baseCtx context.Context) error {
	services, servicesCtx := controller.NewTasks(ctx)
	defer context.AfterFunc(baseCtx, services.Cancel)()
	for _, m := range n.modules {
		for _, task := range m.Tasks {
			services.Start(servicesCtx, task.Name, task.Run)
		}
	}
	n.cfg.Serving()
	n.log.Info("serving", "api", n.APIAddress(), "links", n.LinksAddress(), "id", n.ID().Short())
	<-servicesCtx.Done()
	asked := ctx.Err() != nil
	n.log.Info("stopping")
	if n.stuck = !n.awaitEnd(services.Ended()); n.stuck {
		n.log.Warn("some parts of the node did not end and are left behind", "waited", n.cfg.StopWithin)
	}
	err := services.Err()
	if err != nil && asked {
		n.log.Warn("not everything ended cleanly", "error", err)
		return nil
	}
	return err
}

// awaitEnd reports whether the tasks ended in time. A leader that steps down waits for its disk as
// long as it takes, so that the member can go on as a follower.
func (n *Node) awaitEnd(ended <-chan struct{}) bool {
	for {
		select {
		case <-ended:
			return true
		case <-time.After(n.cfg.StopWithin):
		}
		if n.term == nil || !n.term.DiskWasSlow(n.cfg.StopWithin) {
			return false
		}
	}
}

// Alive reports, before ctx ends, whether the node works: no write has failed, and neither the tree
// nor the commits are deadlocked. A hung disk does not count, because a restart would not help.
func (n *Node) Alive(ctx context.Context) bool {
	answered := make(chan struct{})
	go func() {
		defer close(answered)
		n.tree.Lookup(controller.SystemPath)
		n.commits.Tell()
	}()
	select {
	case <-answered:
	case <-ctx.Done():
		return false
	}
	select {
	case <-n.committer.Failed():
		return false
	default:
		return true
	}
}

// Close closes the files and listeners of a node that was not run.
func (n *Node) Close() error {
	if n.memory != nil {
		n.memory.Close()
	}

	var problems []error
	problems = append(problems, n.listeners.Close())
	if n.store != nil && n.term == nil { // a member keeps its files open
		n.closing.Do(func() {
			if n.logs != nil {
				problems = append(problems, n.logs.Close())
			}
			problems = append(problems, n.store.Close())
		})
	}
	return errors.Join(problems...)
}

// ID is the node's ID.
func (n *Node) ID() model.NodeID { return n.authority.ID() }

// APIAddress returns the HOST:PORT of the API listener.
func (n *Node) APIAddress() string { return n.listeners.Address(config.DoorAPI) }

// HTTPAddress returns the HOST:PORT at which the API is served without TLS, or "" if it is not.
func (n *Node) HTTPAddress() string {
	if n.listeners[config.DoorHTTP] == nil {
		return ""
	}
	return n.listeners.Address(config.DoorHTTP)
}

// LinksAddress returns the HOST:PORT of the listener for links.
func (n *Node) LinksAddress() string { return n.listeners.Address(config.DoorLinks) }

// Tree is the live tree, for tests that run a node in their process.
func (n *Node) Tree() *tree.Tree { return n.tree }

// Router returns the router through which every request passes.
func (n *Node) Router() *router.Router { return n.router }
