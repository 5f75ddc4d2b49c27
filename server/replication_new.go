package server

import (
	"slices"
	"time"

	"banyan/model"
)

// Replication copies events from providers, and serves events and searches to consumers.
type Replication struct {
	*links
	logs            *Logs
	searcher        *Searcher
	exportsOfEvents *eventExports
	copies          *copies
	listed          *listed
}

// newReplication makes the part.
func newReplication(l *links, logs *Logs, searcher *Searcher) *Replication {
	r := &Replication{links: l, logs: logs, searcher: searcher}
	r.exportsOfEvents = &eventExports{links: r, known: make(map[model.ContextID]*eventExport)}
	r.copies = &copies{links: r, running: make(map[model.ContextID]*copying)}
	r.listed = &listed{links: r, all: make(map[model.ContextID]time.Time)}
	return r
}

// Search are the mounts behind which something is that is looked for, and may be seen. No node is asked through which the question came.
func (l *Replication) Search(s *search) (mounts []*searchedMount) {
	for _, p := range l.AllMounts() {
		link, there := l.linkNamed(p.link)
		if !there || !s.below.Contains(p.path) && !p.path.Contains(s.below) || !s.reaches(p.path) {
			continue
		}
		peer, err := model.ParseNodeID(link.SettingNamed(settingPeer).Text())
		if err == nil && !slices.Contains(s.asked, peer) {
			mounts = append(mounts, s.Over(l.hub, p.mountPoint, &p.owners))
		}
	}
	return mounts
}
