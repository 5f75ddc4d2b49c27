package failover

import (
	"cmp"
	"context"
	"errors"
	"math"
	"net"
	"os"
	"sync"
	"sync/atomic"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/store"

	"github.com/hashicorp/go-hclog"
	"github.com/hashicorp/raft"
)

// GroupConfig is the configuration of a Group.
type GroupConfig struct {
	// Store says how to open the node's files. Its Now is required.
	Store  store.Config
	Logger hclog.Logger
	// Version is the program's, for the status.
	Version string
	// Listen opens the cluster listener and the ports of devices.
	Listen func(address string) (net.Listener, error)
	// Dial connects to another member; over TCP when nil.
	Dial func(ctx context.Context, address string) (net.Conn, error)
	// Listeners are the node's, by name. Their connections go to the leader. The caller closes them
	// when Run has returned, if Run has not.
	Listeners map[string]net.Listener
	// Copied are files and folders of the node's directory that followers copy in the background.
	Copied []string
	// Compared is a pattern for files of the node's directory that an administrator copies to every
	// member. A member whose files differ from the leader's has a problem in the status. It may be empty.
	Compared string
	// Lead runs the node for one leadership, until ctx ends. An error stops the member, unless the
	// leadership was over by then and the error is not ErrStuck.
	Lead func(ctx context.Context, t *Term) error
	// Companion runs beside the log on every member. It may be nil.
	Companion Companion
	// Answer serves AskLeader while this member runs the node. It may be nil.
	Answer func(ctx context.Context, request []byte) ([]byte, error)
	// Consulted serves Term.Consult on every member. It must limit its own time. It may be nil.
	Consulted func(ctx context.Context, question []byte) ([]byte, error)
	// Started is called when the member is listening.
	Started func()
	// Reached is a test hook. It is called at each step of installing a snapshot and of changing the
	// membership, so that a test can stop the member there.
	Reached func(step string)
	// TailEntries and TailBytes bound the part of the log that compaction keeps; 20,000 entries and
	// 64 MiB by default. A member that misses more than that copies all files again.
	TailEntries uint64
	TailBytes   int64
	// HungAfter is how long a write may take before the disk counts as hung; by default 5 s or three
	// election timeouts, whichever is longer. Too little takes a busy disk for a hung one.
	HungAfter time.Duration
	// DigestEvery is how often the members compare the content of their databases, 10 minutes by
	// default. Each comparison reads all settings and records.
	DigestEvery time.Duration
	// Refuse may tell a client why its connection did not reach a leader. It must return within
	// seconds. The connection is closed afterwards.
	Refuse func(listener string, client net.Conn, reason *model.Error)
}

// Reasons for which Run returns.
var (
	// ErrRestart asks the caller to open the member again.
	ErrRestart = errors.New("the member restarts")
	// ErrDissolved says that the last member was removed, and the directory is a single node's.
	ErrDissolved = errors.New("the cluster was dissolved")
	// ErrStuck is for Lead to return when parts of the node did not stop. They could still use the
	// files, so the process must end.
	ErrStuck = errors.New("parts of the node did not stop")
)

var (
	errNoLeader = &model.Error{Kind: model.KindUnavailable, Detail: "this member is not the cluster's leader", Remedy: "try again in a moment"}
	errDeposed  = &model.Error{
		Kind: model.KindUnknownFate, Detail: "the cluster's leader changed before the write was confirmed", Remedy: "check the outcome before retrying",
	}
)

// Group is one member of a cluster. It applies the replicated log to the node's files, passes
// connections to the leader, and runs the node while it is the leader itself.
type Group struct {
	*replica
	cfg    GroupConfig
	log    hclog.Logger
	member Member // this member, as of the start
	id     raft.ServerID

	network   *network
	transport *transport
	gossip    *gossip
	raft      *raft.Raft
	reporters reporters
	paths     paths
	ports     ports
	reloading sync.Mutex // held while the library's options are changed

	leading sync.Mutex // held during a term, and while a copied file is replaced
	term    atomic.Pointer[Term]
	// resigned is set while a leader whose disk hangs waits for the library to notice its successor.
	resigned       atomic.Bool
	resignations   resignations
	historyChecked atomic.Bool                        // since its start, the member has led or compared its history with a leader's
	restarting     atomic.Bool                        // a rebuild is scheduled, and the files are still the former ones
	lastReports    atomic.Pointer[map[string]*report] // the members' last reports, by key
	copied         atomic.Uint64                      // the last term in which all files were copied
	witnessed      atomic.Uint64                      // the highest index that a member has reported as applied
	compared       atomic.Uint64                      // checksum of the files of GroupConfig.Compared; 0 until they have settled
	copyAge        copyAge

	snapshotWanted   chan raft.SnapshotMeta // passes a needed snapshot to fetchSnapshots, if that is idle
	snapshotsSending atomic.Int32           // number of snapshots being sent, during which the log is held
	heldUntil        atomic.Int64           // the log is also held until then; Unix nanoseconds

	waiting, dialling chan struct{} // a token for each client connection in that state
}

// Run runs the member whose directory cfg names, until ctx ends or the member must stop.
func Run(ctx context.Context, cfg GroupConfig) error {
	err := runOnce(ctx, cfg)
	var found *damage
	if errors.As(err, &found) && !errors.Is(err, ErrStuck) {
		return repair(ctx, &cfg, err)
	}
	return err
}

// runOnce opens the member's files, runs the member, and closes them.
func runOnce(ctx context.Context, cfg GroupConfig) error {
	cfg.DigestEvery = cmp.Or(cfg.DigestEvery, 10*time.Minute)
	cfg.TailEntries = cmp.Or(cfg.TailEntries, 20_000)
	cfg.TailBytes = cmp.Or(cfg.TailBytes, 64<<20)
	if cfg.Reached == nil {
		cfg.Reached = func(string) {}
	}
	r, err := openReplica(ctx, cfg.Store, cfg.Reached)
	if err != nil {
		return err
	}

	cfg.HungAfter = cmp.Or(cfg.HungAfter, max(memberHungAfter, 3*r.roster.Load().Timeout))
	g := &Group{
		replica: r, cfg: cfg, log: cfg.Logger, snapshotWanted: make(chan raft.SnapshotMeta),
		waiting: make(chan struct{}, maxWaiting), dialling: make(chan struct{}, maxDialling),
	}
	err = g.run(ctx)
	if errors.Is(err, ErrStuck) {
		return err // the files may still be in use
	}
	if problem := r.close(); store.IsCorrupt(problem) {
		return errors.Join(asDamage(problem), err)
	} else if problem != nil {
		return problem
	}
	if errors.Is(err, ErrDissolved) {
		return cmp.Or(removeFolder(r.dir), err)
	}
	return err
}

func (g *Group) run(ctx context.Context) (err error) {
	self := g.Roster().byKey(g.self.public())
	if self == nil {
		return errRemoved
	}
	if _, err := os.Stat(g.path(recoveringFile)); err == nil {
		return &model.Error{
			Kind: model.KindConflict, Detail: "the recovery of this member was interrupted",
			Remedy: othersMayServe + "; if they are, replace this member, and otherwise run `banyan cluster recover` again",
		}
	}

	if err := g.checkFloor(); err != nil {
		return err
	}
	g.noteEventFiles()
	g.copyAge.load(g.path(copiedFile))
	g.member, g.id = *self, self.id()
	if err := g.checkFiles(ctx); err != nil {
		return err
	}
	if g.network, err = newNetwork(&g.self, self.Number, g.cfg.Dial); err != nil {
		return err
	}
	if g.network.addresses, err = loadAddresses(g.dir, g.Roster); err != nil {
		return err
	}

	g.network.onUnlisted = func(index uint64) {
		if index > g.Roster().Index {
			g.fail(errRemoved)
		}
	}
	listener, err := g.cfg.Listen(g.self.Listen)
	if err != nil {
		return err
	}
	defer listener.Close()
	// The node needs the cluster while it stops, so the member outlives ctx.
	memberCtx, end := context.WithCancel(context.WithoutCancel(ctx))
	defer end()
	if err := g.startRaft(memberCtx); err != nil {
		return err
	}

	work := g.startWorkers(memberCtx, listener)
	g.log.Info("member started", "member", g.member.Name, "listen", listener.Addr())
	if d := g.diverged.Load(); d != nil {
		g.logDivergence(d)
	}
	g.cfg.Started()
	err = g.lead(ctx, memberCtx)
	end()
	_ = listener.Close()
	for _, l := range g.cfg.Listeners {
		_ = l.Close()
	}
	g.network.close()
	err = errors.Join(err, g.raft.Shutdown().Error())
	work.Wait()
	return err
}

func (g *Group) startRaft(memberCtx context.Context) (err error) {
	timeout := g.Roster().Timeout
	options := raft.DefaultConfig()
	options.LocalID = g.id
	options.Logger = debugLogger{g.log.Named("raft")}
	options.NoLegacyTelemetry = true
	options.HeartbeatTimeout = timeout
	options.ElectionTimeout = timeout
	options.LeaderLeaseTimeout = timeout
	options.MaxAppendEntries, options.BatchApplyCh = 16, true
	options.NoSnapshotRestoreOnStart = true
	options.ShutdownOnRemove = false
	options.SnapshotThreshold, options.SnapshotInterval = math.MaxUint64, time.Hour // see compact
	recent, err := raft.NewLogCache(32, g.raftLog)
	if err != nil {
		return err
	}

	g.transport = newTransport(memberCtx, g)
	g.gossip = newGossip(g)
	// The library panics when it cannot read an entry. The log has recorded the cause by then.
	defer func() {
		if g.raft == nil && g.err() != nil {
			_ = recover()
			err = errors.Join(g.err(), g.transport.Close())
		}
	}()
	if g.raft, err = raft.NewRaft(options, g.replica, recent, g.raftLog, snapshots{g}, g.transport); err != nil {
		return errors.Join(err, g.transport.Close())
	}
	return nil
}

// startWorkers starts the member's background tasks and accept loops.
func (g *Group) startWorkers(memberCtx context.Context, listener net.Listener) *sync.WaitGroup {
	var work sync.WaitGroup
	g.ports.sockets, g.ports.serve = map[string]net.Listener{}, func(address string, l net.Listener) {
		work.Go(func() { acceptAll(memberCtx, l, func(conn net.Conn) { g.route(memberCtx, portPrefix+address, conn) }) })
	}
	for _, task := range []func(context.Context){
		g.observe, g.transport.run, g.gossip.run, g.watchLeader, g.fetchSnapshots, g.compact, g.copyFiles, g.mirrorPorts,
		g.watchDisk, g.watchMembers, g.watchPaths, g.watchHistory, g.announceMove, g.runCompanion, g.watchCompared,
	} {
		work.Go(func() { task(memberCtx) })
	}
	for kind := range model.Logs {
		work.Go(func() { g.maintainLog(memberCtx, kind, g.cfg.Store.Now) })
	}
	work.Go(func() {
		acceptAll(memberCtx, connlimit.New(listener, connlimit.Config{}), func(conn net.Conn) { g.serveMember(memberCtx, conn) })
	})
	for name, l := range g.cfg.Listeners {
		work.Go(func() { acceptAll(memberCtx, l, func(conn net.Conn) { g.route(memberCtx, name, conn) }) })
	}
	return &work
}

// observe signals changed when the Raft library's state changes, and disconnects removed members.
func (g *Group) observe(ctx context.Context) {
	observed := make(chan raft.Observation, 16)
	g.raft.RegisterObserver(raft.NewObserver(observed, false, func(o *raft.Observation) bool {
		switch o.Data.(type) {
		case raft.RaftState, raft.LeaderObservation:
			return true
		}
		return false
	}))
	g.changed.notify()
	var leader raft.ServerID
	for known := g.Roster(); ; {
		changed := g.changed.next()
		if roster := g.Roster(); roster != known {
			g.network.closeWhere(func(key string) bool { return known.byKey(key) != nil && roster.byKey(key) == nil })
			known = roster
		}
		if now := g.leaderID(); now != leader {
			leader = now
			if now == "" {
				g.log.Warn("the cluster has no leader that this member can reach")
			} else {
				g.log.Info("the cluster has a leader", "leader", now, "term", g.raft.CurrentTerm())
			}
		}
		select {
		case <-observed:
			g.changed.notify()
		case <-changed:
		case <-ctx.Done():
			return
		}
	}
}

// Roster returns the current roster, which must not be changed.
func (g *Group) Roster() *Roster { return g.roster.Load() }

// leader returns the member that this one believes to be the leader, or nil.
func (g *Group) leader() *Member { return g.Roster().byID(g.leaderID()) }

// leaderID returns the leader's ID, or "". It uses received heartbeats when the Raft library has not
// seen them, because it is blocked on a hung disk or cut off by the transport. Such a member can
// thus still forward its clients.
func (g *Group) leaderID() raft.ServerID {
	if heard := g.transport.unseenLeader.Load(); heard != nil && (heard.term > g.raft.CurrentTerm() || g.diverged.Load() != nil) {
		return heard.id
	}
	if _, id := g.raft.LeaderWithID(); id != g.id || !g.muted() {
		return id
	}
	return ""
}

// muted reports whether the member must neither lead nor stand for election.
func (g *Group) muted() bool {
	hasWrongData := g.diverged.Load() != nil || g.rebuilding.Load() || g.lacksCommits()
	return g.resigned.Load() || hasWrongData
}

// leads reports whether this member is the leader.
func (g *Group) leads() bool { return g.raft.State() == raft.Leader && !g.muted() }

// while returns a context that ends when the condition no longer holds, or the member fails.
func (g *Group) while(ctx context.Context, holds func() bool) (context.Context, context.CancelFunc) {
	ctx, cancel := context.WithCancel(ctx)
	go func() {
		defer cancel()
		for changed := g.changed.next(); holds(); changed = g.changed.next() {
			select {
			case <-changed:
			case <-g.failed:
				return
			case <-ctx.Done():
				return
			}
		}
	}()
	return ctx, cancel
}

func (g *Group) whileLeader(ctx context.Context, m *Member) (context.Context, context.CancelFunc) {
	return g.while(ctx, func() bool { return g.leaderID() == m.id() })
}

// untilReplaced is whileLeader for work that should survive a few missed heartbeats. Its context ends
// only when another member is known to lead.
func (g *Group) untilReplaced(ctx context.Context, m *Member) (context.Context, context.CancelFunc) {
	return g.while(ctx, func() bool {
		id := g.leaderID()
		return id == m.id() || id == ""
	})
}

// servers returns the latest Raft configuration: whether each server in it votes.
func (g *Group) servers() map[raft.ServerID]bool {
	servers := map[raft.ServerID]bool{}
	for _, s := range g.raft.GetConfiguration().Configuration().Servers {
		servers[s.ID] = s.Suffrage == raft.Voter
	}
	return servers
}
