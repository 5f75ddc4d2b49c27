package failover

import (
	"context"
	"slices"
	"sync"
	"time"

	"banyan/internal/backoff"

	"github.com/hashicorp/raft"
)

// The library sends heartbeats without touching the disk, and cannot transfer the leadership while
// it waits for a write. So a leader whose disk hangs resigns by going silent: its transport sends
// nothing, and the others elect a successor as if it had died.

const (
	diskEvery = 250 * time.Millisecond
	// hungChecks is how many checks in a row must find the disk hung. A process that was paused or
	// starved of CPU finds an old write at its first check, and gets time to finish it.
	hungChecks = 4
	// Each resignation in the cluster within resignationMemory makes a leader wait resignationFactor
	// times as long, up to maxResignations times: 5 s, 20 s and 80 s by default.
	resignationMemory = 10 * time.Minute
	resignationFactor = 4
	maxResignations   = 2
)

// resignations remembers when a member resigned.
type resignations struct {
	mu    sync.Mutex // guards times
	times []time.Time
}

func (r *resignations) add() {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.times = append(r.times, time.Now())
}

func (r *resignations) recent() int {
	r.mu.Lock()
	defer r.mu.Unlock()
	r.times = slices.DeleteFunc(r.times, func(at time.Time) bool { return time.Since(at) > resignationMemory })
	return len(r.times)
}

// watchDisk makes a leader resign when its disk hangs, until ctx ends. It leaves logging to other
// goroutines, because the log may be on that disk.
func (g *Group) watchDisk(ctx context.Context) {
	var logging sync.WaitGroup
	defer logging.Wait()
	for checks := 0; backoff.Sleep(ctx, diskEvery); {
		waiting, _ := g.disk.delay()
		checks++
		if waiting < g.cfg.HungAfter {
			checks = 0
		}
		if checks == hungChecks {
			logging.Go(func() { g.log.Error("this member's disk hangs", "waited", waiting.Round(time.Second)) })
		}
		switch {
		case g.resigned.Load():
			if waiting < SlowDisk && g.raft.State() != raft.Leader {
				g.resigned.Store(false)
				g.changed.notify()
			}
		case checks >= hungChecks && g.leads() && g.electionHelps(waiting):
			g.resigned.Store(true)
			g.resignations.add()
			g.changed.notify()
			logging.Go(func() { g.log.Warn("the leader steps down, because its disk hangs") })
		}
	}
}

func (g *Group) electionHelps(waiting time.Duration) bool {
	servers := g.servers()
	var others []*report
	for _, m := range g.Roster().Members {
		if servers[m.id()] && m.id() != g.id {
			others = append(others, g.lastReport(&m))
		}
	}
	return shouldResign(waiting, g.cfg.HungAfter, g.resignations.recent(), others)
}

// shouldResign reports whether a leader whose write has been waiting for some time should step down.
// others are the reports of the other voters. They must be a majority with fast disks: when storage
// is slow for all of them, an election would only add an outage.
func shouldResign(waiting, hungAfter time.Duration, resigned int, others []*report) bool {
	healthy := 0
	for _, r := range others {
		if r != nil {
			resigned += r.Resigned
		}
		if r.state() == StateUp && r.Disk < min(SlowDisk, hungAfter/2) {
			healthy++
		}
	}
	for range min(resigned, maxResignations) {
		hungAfter *= resignationFactor
	}
	return waiting >= hungAfter && healthy > (len(others)+1)/2
}

// DiskWasSlow reports whether the member's disk is slow, or was within the given time. Parts of the
// node that have not stopped then are probably waiting for it, and not stuck.
func (t *Term) DiskWasSlow(within time.Duration) bool { return t.group.disk.slowWithin(within) }
