package server

import (
	"context"
	"errors"
	"sync"
	"sync/atomic"

	"banyan/failover"
	"banyan/model"
	"banyan/pki"
	"banyan/server/internal/alerting/notify"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/cluster"
	"banyan/server/internal/core/config"
	"banyan/server/internal/timeseries/history/replica"
	"banyan/store"
)

// Server runs a data directory either as a single node or as a cluster member, and switches when
// that changes. A member runs a new Node each time it becomes the leader.
type Server struct {
	cfg  config.Config
	node atomic.Pointer[Node] // nil on a follower

	reverted bool // the last node ended because its machine was reverted; see Node.awaitRevert
}

// role is how a Node is run. The zero role is a single node that stays one.
type role struct {
	term  *failover.Term          // of the leader that runs it
	found func(failover.Founding) // restarts a single node as a cluster
	// replica copies history between the members; it is nil on a single node.
	replica *replica.Member
	// forked makes all consumers of a single node compare their copies.
	forked bool
}

func (r role) newCommitter(cfg failover.Config) (committer, error) {
	if r.term != nil {
		return failover.NewQuorum(r.term, cfg)
	}
	return failover.NewSolo(cfg)
}

// NewServer checks a configuration. Nothing is opened before Run.
func NewServer(cfg Config) (*Server, error) {
	if err := cfg.Validate(); err != nil {
		return nil, err
	}
	cfg.Serving = sync.OnceFunc(cfg.Serving)
	return &Server{cfg: cfg}, nil
}

// Run serves until ctx ends or something fails that the node cannot do without.
func (s *Server) Run(ctx context.Context) error {
	for {
		run := s.runSingle
		if failover.IsMember(s.cfg.Data) {
			run = s.runMember
		}
		err := run(ctx)
		if !errors.Is(err, failover.ErrRestart) && !errors.Is(err, failover.ErrDissolved) && !errors.Is(err, ErrReload) {
			return err
		}
		if ctx.Err() != nil {
			return nil
		}
	}
}

// Alive is as in Node. A follower is alive as long as it runs.
func (s *Server) Alive(ctx context.Context) bool {
	n := s.node.Load()
	return n == nil || n.Alive(ctx)
}

// Call runs a function as the first administrator, for the program that owns the data directory.
// It may be used once Config.Serving has been called. On a follower it fails as unavailable.
func (s *Server) Call(ctx context.Context, function model.Address, arguments []model.Argument) error {
	return s.execute(ctx, Request{Op: OpCall, Path: function.Path, Name: function.Name, Arguments: arguments})
}

// Set changes a setting, under the same conditions as Call.
func (s *Server) Set(ctx context.Context, setting model.Address, value model.Value) error {
	return s.execute(ctx, Request{Op: OpSet, Path: setting.Path, Name: setting.Name, Value: value})
}

func (s *Server) execute(ctx context.Context, request Request) error {
	n := s.node.Load()
	if n == nil {
		return model.Errorf(model.KindUnavailable, "the node is not running in this process")
	}
	_, err := n.router.Execute(ctx, auth.Principal(AdminName, s.cfg.Name), request)
	return err
}

func (s *Server) runNode(ctx context.Context, cfg config.Config, as role) (stuck bool, err error) {
	n, err := newNode(ctx, cfg, as)
	if err != nil {
		return false, err
	}
	s.node.Store(n)
	defer s.node.Store(nil)
	running, stop := context.WithCancel(ctx)
	reverted := make(chan bool, 1)
	go func() {
		reverted <- as.term == nil && n.awaitRevert(running)
		if as.term == nil {
			stop()
		}
	}()
	err = n.Run(running)
	stop()
	s.reverted = <-reverted
	return n.stuck, err
}

func (s *Server) runSingle(ctx context.Context) error {
	running, stop := context.WithCancel(ctx)
	defer stop()
	var founding atomic.Pointer[failover.Founding]
	stuck, err := s.runNode(running, s.cfg, role{forked: s.reverted, found: func(f failover.Founding) {
		founding.CompareAndSwap(nil, &f)
		stop()
	}})
	if err == nil && s.reverted && !stuck {
		return failover.ErrRestart
	}
	if err != nil || founding.Load() == nil {
		return err
	}
	files, err := loadStoreConfig(&s.cfg)
	if err == nil {
		err = failover.Found(context.WithoutCancel(ctx), files, *founding.Load())
	}
	if err != nil {
		s.cfg.Logger.Error("the cluster was not created, and the node goes on alone", "error", err)
	}
	if stuck {
		return failover.ErrStuck
	}
	return failover.ErrRestart
}

func (s *Server) runMember(ctx context.Context) error {
	files, err := loadStoreConfig(&s.cfg)
	if err != nil {
		return err
	}
	listeners, err := config.Listen(&s.cfg)
	for _, l := range listeners {
		defer l.Close()
	}
	if err != nil {
		return err
	}
	history := replica.New(replica.Config{Dir: s.cfg.Data, Now: s.cfg.Now, Log: s.cfg.Logger})
	lead := func(ctx context.Context, t *failover.Term) error { return s.lead(ctx, role{term: t, replica: history}) }
	defer s.forwardResets(ctx)()
	return failover.Run(ctx, failover.GroupConfig{
		Store: files, Logger: s.cfg.Logger.Named("cluster"), Version: s.cfg.Version, Listen: s.cfg.Listen, Dial: s.cfg.Dial, Listeners: listeners,
		Copied: []string{pki.APIFile, "rules.state", "kept", "upgrades/files"}, Lead: lead, Companion: history, Started: s.cfg.Serving, Reached: s.cfg.Reached,
		Compared: profilesFolder + "/[^.]*.yaml", TailEntries: s.cfg.LogTail, Refuse: (&cluster.Refuser{Options: &s.cfg}).Refuse, Answer: s.serveReset, Consulted: new(notify.Prober).Serve,
	})
}

func (s *Server) lead(ctx context.Context, as role) error {
	cfg := s.cfg
	cfg.Serving = as.term.Serving
	resume := as.replica.Release()
	stuck, err := s.runNode(ctx, cfg, as)
	if stuck {
		return failover.ErrStuck
	}
	resume()
	if errors.Is(err, ErrReload) { // the member is still the leader, and runs a new node
		return nil
	}
	return err
}

func storeConfig(cfg *config.Config, id model.NodeID, sealer *pki.Sealer) store.Config {
	return store.Config{
		Dir: cfg.Data, Node: id, Name: cfg.Name, Sealer: sealer, Logger: cfg.Logger.Named("store"),
		Now: func() model.Time { return model.TimeOf(cfg.Now()) }, WatchClock: cfg.WatchClock,
	}
}

func loadStoreConfig(cfg *config.Config) (store.Config, error) {
	authority, err := pki.Load(cfg.Data)
	if err != nil {
		return store.Config{}, err
	}
	sealer, err := pki.LoadSealer(cfg.Data)
	return storeConfig(cfg, authority.ID(), sealer), err
}
