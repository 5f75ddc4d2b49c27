package replication

import (
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/events/eventrecorder"
	"banyan/server/internal/events/search"
	"banyan/server/internal/federation/links"
)

// Replication copies events from providers, and serves events and searches to consumers.
type Replication struct {
	*links.Links
	logs            *eventrecorder.Logs
	searcher        *search.Searcher
	ExportsOfEvents *eventExports
	Copies          *copies
	Listed          *syncedMounts
	Transitions     *transitions
}

// New returns the replication part of a node's federation module.
func New(l *links.Links, logs *eventrecorder.Logs, searcher *search.Searcher) *Replication {
	r := &Replication{Links: l, logs: logs, searcher: searcher}
	r.ExportsOfEvents = &eventExports{replication: r, Known: make(map[model.ContextID]*EventExport)}
	r.Copies = &copies{replication: r, Running: make(map[model.ContextID]*Copying)}
	r.Listed = &syncedMounts{replication: r, All: make(map[model.ContextID]time.Time)}
	r.Transitions = &transitions{replication: r, wake: make(chan struct{}, 1), asked: make(map[model.ContextID]bool)}
	return r
}

// Search returns the mounts that may have matching, visible events. It skips nodes that the search
// has already passed through.
func (l *Replication) Search(s *search.Query) (mounts []*search.Mount) {
	former := s.FormerPaths()
	for _, p := range l.AllMounts() {
		m := s.Over(l.Hub, p.MountPoint, &p.Owners, former)
		link, exists := l.LinkNamed(p.Link)
		if m == nil || !exists {
			continue
		}
		peer, err := model.ParseNodeID(link.SettingNamed(links.SettingPeer).Text())
		if err == nil && !slices.Contains(s.Asked, peer) {
			mounts = append(mounts, m)
		}
	}
	return mounts
}
