package server

import (
	"maps"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
)

// listed knows since when all is here that mounts mirror. What is not here yet may still come before that.
type listed struct {
	links *Replication

	mu  sync.Mutex                    // guards all
	all map[model.ContextID]time.Time // by mount; those that have caught up
}

// hear hears how a mount is; nil where its link does not carry it.
func (l *listed) hear(mount model.ContextID, feed *peering.FeedStatus) {
	l.mu.Lock()
	defer l.mu.Unlock()
	whole := feed != nil && (feed.State == peering.StateWithdrawn || feed.State == peering.StateUp && !feed.Stale) // of what is shown no more nothing will come
	if !whole {
		delete(l.all, mount)
	} else if _, known := l.all[mount]; !known {
		l.all[mount] = time.Now()
	}
}

// since is when the last of the mounts had caught up that have something of a node; false where one has not. Where there is none, nothing will come.
func (l *listed) since(of model.NodeID) (last time.Time, all bool) {
	l.links.mu.RLock()
	mounts := maps.Clone(l.links.mounts)
	l.links.mu.RUnlock()
	maps.DeleteFunc(mounts, func(_ model.ContextID, m *mount) bool {
		behind, _ := m.owners.now()
		return !behind[of]
	})
	l.mu.Lock()
	defer l.mu.Unlock()
	for id := range mounts {
		since, caught := l.all[id]
		if !caught {
			return time.Time{}, false
		}
		if since.After(last) {
			last = since
		}
	}
	return last, true
}

// undecided reports whether an event came before the context that it belongs to, which is told by another stream. That begins anew where a link was cut or a mirror was set
// aside, and a first listing may take long.
func (t *eventTelling) undecided(e *model.KeptEvent) bool {
	in := t.exports.links
	if e.Origin == in.self.Node || e.Context.IsZero() || len(in.tree.ByID(e.Context)) > 0 {
		return false
	}
	if stone, removed := in.tree.Removed(e.Context); removed && !stone.Withdrawn {
		return false
	}
	if cameLately(e) {
		return true
	}
	since, listed := in.listed.since(e.Origin)
	return !listed || time.Since(since) < contextWithin
}

// cameLately reports whether the context of an event may just be on its way. A clock that went back is no reason to wait for longer.
func cameLately(e *model.KeptEvent) bool { return time.Since(e.Key.Time().Std()).Abs() < contextWithin }
