package search

import (
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/server/internal/controller"
	"banyan/server/internal/router"
)

// TurnsOf are what somebody waits for before they may go through the logs: for others, and for themselves. Whoever asks over a link takes no turns of this node's people.
func (s *Searcher) TurnsOf(who access.Principal) Turns {
	var key any = who.Chain.Person.Name
	if who.Link != "" {
		key = searcherLink(who.Link)
	}
	own, _ := s.searchers.LoadOrStore(key, make(chan struct{}, MostOfPerson))
	all := Turns{own.(chan struct{})} //nolint:forcetypeassert // there is nothing else in it
	if who.Link == "" {
		all = append(all, s.Searching)
	}
	return all
}

// searcherLink is a link over which somebody searches. People at other nodes are not told apart: any number of names may come from there.
type searcherLink string

// Searcher is what all searches of a node share: their limits, and the way to mounted nodes.
type Searcher struct {
	controller.Env
	Router *router.Router
	remote Remote

	gathered  atomic.Int64  // bytes of events that searches hold
	Searching chan struct{} // one element for each search that reads a log now
	searchers sync.Map      // the same for each user by name, and for each link
	Patience  patience      // with peers that do not answer
	Peers     PeerLimits    // on searches that arrive over links
}

// Remote finds the mounts that a search must ask.
type Remote interface {
	Search(s *Query) []*Mount
}

// New makes the module. Connect must be called before it is used.
func New(env controller.Env, router *router.Router) *Searcher {
	return &Searcher{Env: env, Router: router, Searching: make(chan struct{}, MostSearches)}
}

// Connect sets the way to mounted nodes.
func (s *Searcher) Connect(remote Remote) { s.remote = remote }

// LinkLost forgets that a peer was slow: its next connection gets a new chance.
func (s *Searcher) LinkLost(link string) { s.Patience.forget(link) }

// Module registers saved searches with a node.
func (s *Searcher) Module() controller.Module {
	return controller.Module{Name: "search", Kinds: []controller.Declaration{{Schema: SearchSchema, Kind: controller.Kind{Controller: searchControl{}, Folder: controller.SearchesPath}}}}
}
