package failover

import (
	"context"
	"math"
	"os"
	"sync/atomic"
	"time"
)

// A member that returns from a long outage catches up with the log long before it has copied the
// leader's other files. If it ran the node then, the others would replace their newer copies with
// its own, so it passes the leadership on.

const (
	copiedFile = "copied" // empty; its modification time is that of copyAge
	// maxCopyLag is by how much a leader's copies may be older than a voter's. It exceeds
	// maxCopyPause, so that the ordinary lag of large files causes no second election.
	maxCopyLag = 2 * time.Minute
)

// copyAge is the time since a member last had the files that bypass the log as the leader had them.
// Each member measures it by its own clock.
type copyAge struct {
	file    string
	current atomic.Pointer[time.Time] // nil if unknown
	yielded time.Time                 // when the member last stepped down for it; only lead uses it
}

func (a *copyAge) load(file string) {
	a.file = file
	if info, err := os.Stat(file); err == nil {
		a.current.Store(new(info.ModTime()))
	}
}

// reset notes that the files are current.
func (a *copyAge) reset() {
	now := time.Now()
	a.current.Store(&now)
	if os.Chtimes(a.file, now, now) != nil {
		_ = os.WriteFile(a.file, nil, 0o600) // without it, the copies count as old after a restart
	}
}

// get is never 0, which is what an older version reports.
func (a *copyAge) get() time.Duration {
	if at := a.current.Load(); at != nil {
		return max(1, time.Since(*at).Abs())
	}
	return math.MaxInt64
}

// hasNewerCopies reports whether a member's copies are much newer than those of another.
func (r *report) hasNewerCopies(other *report) bool {
	known := r.state() == StateUp && r.CopyAge > 0
	return known && other.CopyAge-r.CopyAge > maxCopyLag
}

// yieldIfOutdated ends the term if a voter has much newer copies. If the transfer fails, the member
// leads at its next attempt, since old copies are better than no leader.
func (t *Term) yieldIfOutdated(ctx context.Context) bool {
	g := t.group
	if g.copyAge.get() <= maxCopyLag || time.Since(g.copyAge.yielded) < maxCopyLag {
		return false
	}
	own, servers := g.report(), g.servers()
	members, reports := g.askMembers(ctx)
	for i, r := range reports {
		if m := &members[i]; servers[m.id()] && r.hasNewerCopies(&own) && !r.Damaged {
			g.log.Warn("the leader steps down, because another member has newer copies of mounts, rule state and backups", "successor", m.Name)
			g.copyAge.yielded = time.Now()
			t.yield(m)
			return true
		}
	}
	return false
}
