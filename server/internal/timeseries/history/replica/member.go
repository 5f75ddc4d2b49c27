// Package replica copies history between the members of a cluster, beside Raft. Every member pulls
// from every other, whichever leads. It owns the connections and a follower's archive. It does not
// decide what is sent or how that is stored: package ship does.
package replica

import (
	"context"
	"sync"
	"time"

	"banyan/failover"
	"banyan/internal/backoff"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history"
	"banyan/server/internal/timeseries/history/archive"

	"github.com/hashicorp/go-hclog"
)

// pullInterval is how often a leader cuts a frame, and how often a member pulls. A failover can miss up
// to twice that, plus the time of the election.
const pullInterval = 2 * time.Second

// Config holds the dependencies of a Member.
type Config struct {
	Dir string
	Now func() time.Time
	Log hclog.Logger
}

// Member replicates history for as long as a cluster member runs. It keeps history.db open itself,
// except while the node has it open.
type Member struct {
	cfg   Config
	peers failover.Peers // set before the first Release returns
	// released carries a three-step handshake: Release asks Run to close the file, Run confirms, and
	// resume tells Run to open it again.
	released chan struct{}

	mu      sync.Mutex // guards current
	current *exchange
}

var _ failover.Companion = (*Member)(nil)

// New makes a Member for one run of a failover.Group.
func New(cfg Config) *Member { return &Member{cfg: cfg, released: make(chan struct{})} }

// Run implements failover.Companion.
func (m *Member) Run(ctx context.Context, peers failover.Peers) {
	m.peers = peers
	for m.followUntilReleased(ctx) {
		m.released <- struct{}{}
		select {
		case <-m.released:
		case <-ctx.Done():
			return
		}
	}
}

// Release closes history.db, so that the node of a new leader can open it. Call resume when the node
// has stopped.
func (m *Member) Release() (resume func()) {
	m.released <- struct{}{}
	<-m.released
	return func() { m.released <- struct{}{} }
}

func (m *Member) followUntilReleased(ctx context.Context) (released bool) {
	var work sync.WaitGroup
	defer work.Wait()
	following, stop := context.WithCancel(ctx)
	defer stop()
	work.Go(func() { m.follow(following) })
	select {
	case <-m.released:
		return true
	case <-ctx.Done():
		return false
	}
}

func (m *Member) follow(ctx context.Context) {
	f := history.NewFollower(controller.Env{Dir: m.cfg.Dir, Now: m.cfg.Now, Log: m.cfg.Log, Store: m.peers.Store()})
	// Wait for the settings. The default budget and retention could delete data that they keep.
	for err := f.Refresh(ctx); err != nil; err = f.Refresh(ctx) {
		if !backoff.Sleep(ctx, pullInterval/4) {
			return
		}
	}
	running, stop := context.WithCancel(context.WithoutCancel(ctx))
	var work sync.WaitGroup
	work.Go(func() { _ = f.Archive().Run(running) }) // it logs its errors, and returns none
	m.exchange(ctx, &exchange{archive: f.Archive(), replica: f.Archive().Replica(), refresh: f.Refresh})
	stop()
	work.Wait()
}

// Module returns the module with which a leader's node replicates its archive. For a nil Member, the
// module does nothing.
func (m *Member) Module(a *archive.Archive) controller.Module {
	module := controller.Module{Name: "history-replica"}
	if m == nil {
		return module
	}
	a.Replica().SetMembers(recorders(m.peers.Others()))
	x := &exchange{archive: a, replica: a.Replica(), leads: true, refresh: func(context.Context) error { return nil }}
	module.Checks = x.checks
	module.Tasks = []controller.Task{{Name: module.Name, Run: func(ctx context.Context) error {
		m.exchange(ctx, x)
		return nil
	}}}
	return module
}

// recorders returns the keys of the members that may have been leader, and so may have recorded.
func recorders(members []failover.Member) (keys []string) {
	for _, m := range members {
		if !m.Joining {
			keys = append(keys, m.Key)
		}
	}
	return keys
}

// exchange runs x until ctx ends, with one puller for each other member.
func (m *Member) exchange(ctx context.Context, x *exchange) {
	x.peers = m.peers
	x.log = m.cfg.Log.Named("history")
	x.ended = ctx.Done()
	m.mu.Lock()
	m.current = x
	m.mu.Unlock()
	pullers := map[string]context.CancelFunc{}
	for more := true; more; more = backoff.Sleep(ctx, pullInterval) {
		_ = x.replica.Beat(ctx) // the archive's own writes fail too, and are reported
		others, listed := m.peers.Others(), map[string]bool{}
		x.replica.SetMembers(recorders(others))
		for _, other := range others {
			listed[other.Key] = true
			if pullers[other.Key] == nil {
				pulling, stop := context.WithCancel(ctx)
				pullers[other.Key] = stop
				x.work.Go(func() { x.pull(pulling, other.Key) })
			}
		}
		for key, stop := range pullers {
			if !listed[key] {
				stop()
				delete(pullers, key)
			}
		}
	}
	m.mu.Lock()
	m.current = nil
	m.mu.Unlock()
	x.work.Wait()
}
