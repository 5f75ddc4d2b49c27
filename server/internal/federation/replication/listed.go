package replication

import (
	"maps"
	"sync"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/federation/links"
)

// syncedMounts tracks since when each mount has had all its contexts. Until then, a missing context
// may still arrive.
type syncedMounts struct {
	replication *Replication

	mu  sync.Mutex                    // guards all
	All map[model.ContextID]time.Time // by mount; only those that have caught up
}

// Hear receives a mount's status; feed is nil if its link does not carry it.
func (l *syncedMounts) Hear(mount model.ContextID, feed *peering.FeedStatus) {
	l.mu.Lock()
	defer l.mu.Unlock()
	withdrawn := feed != nil && feed.State == peering.StateWithdrawn // nothing more comes from a withdrawn export
	current := feed != nil && feed.State == peering.StateUp && !feed.Stale
	whole := withdrawn || current
	if !whole {
		delete(l.All, mount)
	} else if _, known := l.All[mount]; !known {
		l.All[mount] = time.Now()
	}
}

// Since returns when the last of the mounts that carry a node caught up. all is false if one has
// not. With no such mount, nothing more can arrive, so all is true.
func (l *syncedMounts) Since(of model.NodeID) (last time.Time, all bool) {
	mounts := l.replication.MountsByID()
	maps.DeleteFunc(mounts, func(_ model.ContextID, m *links.Mount) bool {
		behind, _ := m.Owners.Now()
		return !behind[of]
	})
	l.mu.Lock()
	defer l.mu.Unlock()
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

// Undecided reports whether an event's context may still be on its way. Contexts arrive on a
// separate stream, which restarts after an outage or a discarded mirror, and whose initial listing
// can be slow.
func (t *eventFilter) Undecided(e *model.KeptEvent) bool {
	in := t.exports.replication
	if eventrecorder.IsOf(e.Origin, in.Self.Node) || e.Context.IsZero() || len(in.Tree.ByID(e.Context)) > 0 {
		return false
	}
	if tombstone, removed := in.Tree.Removed(e.Context); removed && !tombstone.Withdrawn {
		return false
	}
	if isRecent(e) {
		return true
	}
	since, listed := in.Listed.Since(e.Origin)
	return !listed || time.Since(since) < eventrecorder.ContextWithin
}

// isRecent reports whether an event is so recent that its context may still be in flight. A clock
// that was set back does not extend the wait.
func isRecent(e *model.KeptEvent) bool {
	return time.Since(e.Key.Time().Std()).Abs() < eventrecorder.ContextWithin
}
