package replication

import (
	"maps"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/eventlog"
	"banyan/server/internal/links"
)

// listed knows since when all is here that mounts mirror. What is not here yet may still come before that.
type listed struct {
	links *Replication

	Mu  sync.Mutex                    // guards all
	All map[model.ContextID]time.Time // by mount; those that have caught up
}

// Hear hears how a mount is; nil where its link does not carry it.
func (l *listed) Hear(mount model.ContextID, feed *peering.FeedStatus) {
	l.Mu.Lock()
	defer l.Mu.Unlock()
	whole := feed != nil && (feed.State == peering.StateWithdrawn || feed.State == peering.StateUp && !feed.Stale) // of what is shown no more nothing will come
	if !whole {
		delete(l.All, mount)
	} else if _, known := l.All[mount]; !known {
		l.All[mount] = time.Now()
	}
}

// Since is when the last of the mounts had caught up that have something of a node; false where one has not. Where there is none, nothing will come.
func (l *listed) Since(of model.NodeID) (last time.Time, all bool) {
	l.links.Mu.RLock()
	mounts := maps.Clone(l.links.Running)
	l.links.Mu.RUnlock()
	maps.DeleteFunc(mounts, func(_ model.ContextID, m *links.Mount) bool {
		behind, _ := m.Owners.Now()
		return !behind[of]
	})
	l.Mu.Lock()
	defer l.Mu.Unlock()
	for id := range mounts {
		since, caught := l.All[id]
		if !caught {
			return time.Time{}, false
		}
		if since.After(last) {
			last = since
		}
	}
	return last, true
}

// Undecided reports whether an event came before the context that it belongs to, which is told by another stream. That begins anew where a link was cut or a mirror was set
// aside, and a first listing may take long.
func (t *eventTelling) Undecided(e *model.KeptEvent) bool {
	in := t.exports.links
	if e.Origin == in.Self.Node || e.Context.IsZero() || len(in.Tree.ByID(e.Context)) > 0 {
		return false
	}
	if stone, removed := in.Tree.Removed(e.Context); removed && !stone.Withdrawn {
		return false
	}
	if cameLately(e) {
		return true
	}
	since, listed := in.Listed.Since(e.Origin)
	return !listed || time.Since(since) < eventlog.ContextWithin
}

// cameLately reports whether the context of an event may just be on its way. A clock that went back is no reason to wait for longer.
func cameLately(e *model.KeptEvent) bool {
	return time.Since(e.Key.Time().Std()).Abs() < eventlog.ContextWithin
}
