package search

import (
	"sync"

	"banyan/model"
)

// Limits on the searches and counts that peers send, over all exports. They are separate from those
// of this node's users, so that neither can lock the other out. One link gets only a part of each.
const (
	// MaxPeerReads searches read the logs at once; the others wait until their timeout.
	MaxPeerReads = 20
	maxLinkReads = 10
	// MaxPeerSearches are in progress at once, including those that wait; more are refused.
	MaxPeerSearches = 1024
	maxLinkSearches = 256
)

// PeerLimits bounds the searches of all peers of a node. The zero value is ready for use.
type PeerLimits struct {
	mu      sync.Mutex
	total   int
	reading chan struct{}
	links   map[string]*linkSearches // only links with a search in progress
}

type linkSearches struct {
	count   int
	reading chan struct{}
}

// Admit counts a search that arrived over a link, or refuses it with KindExhausted. The search must
// acquire turns before it reads a log, and call leave when it is done.
func (p *PeerLimits) Admit(link string) (turns Turns, leave func(), err error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if p.links == nil {
		p.links = map[string]*linkSearches{}
		p.reading = make(chan struct{}, MaxPeerReads)
	}
	own := p.links[link]
	switch {
	case own != nil && own.count >= maxLinkSearches:
		return nil, nil, model.Errorf(model.KindExhausted, "%d searches of this link are already in progress; try again later", maxLinkSearches)
	case p.total >= MaxPeerSearches:
		return nil, nil, model.Errorf(model.KindExhausted, "%d searches of other nodes are already in progress on this node; try again later", MaxPeerSearches)
	case own == nil:
		own = &linkSearches{reading: make(chan struct{}, maxLinkReads)}
		p.links[link] = own
	}
	own.count++
	p.total++
	return Turns{own.reading, p.reading}, func() {
		p.mu.Lock()
		defer p.mu.Unlock()
		p.total--
		own.count--
		if own.count == 0 {
			delete(p.links, link)
		}
	}, nil
}
