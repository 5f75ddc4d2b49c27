package search

import (
	"sync"
	"sync/atomic"

	"banyan/access"
	"banyan/internal/sys/memguard"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// TurnsOf returns the semaphores that a caller must acquire before reading the logs: its own, and
// the one shared by this node's users. Searches that arrive over a link do not use the shared one.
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

// searcherLink keys the searches of one link. Remote users are not distinguished, since a peer
// could send any number of names.
type searcherLink string

// Searcher holds what all searches of a node share: their limits, and access to mounted nodes.
type Searcher struct {
	controller.Env
	Router *router.Router
	remote Remote
	// Withdrawn reports whether a provider has withdrawn a context, or its tenant was removed. Nobody sees its events then.
	Withdrawn func(model.ContextID) bool

	withoutPlace atomic.Uint64 // see findUpgrade

	gathered   atomic.Int64  // bytes of events held by searches
	readMemory memguard.Room // memory for the searches that are reading a log
	Searching  chan struct{} // semaphore for the searches that are reading a log
	searchers  sync.Map      // a semaphore like Searching for each user name and each link
	Patience   breaker       // circuit breaker for peers that time out
	Peers      PeerLimits    // limits on searches that arrive over links
}

// Remote finds the mounts that a search must ask.
type Remote interface {
	Search(s *Query) []*Mount
}

// New returns the module. Connect must be called before it is used.
func New(env controller.Env, router *router.Router) *Searcher {
	s := &Searcher{Env: env, Router: router, Searching: make(chan struct{}, MostSearches), Withdrawn: func(model.ContextID) bool { return false }}
	s.readMemory.Spare = spareForReading
	return s
}

// Connect sets how mounted nodes are found.
func (s *Searcher) Connect(remote Remote) { s.remote = remote }

// LinkLost resets the circuit breaker of a link, so that its next connection is tried again.
func (s *Searcher) LinkLost(link string) { s.Patience.forget(link) }

// Module registers saved searches with a node.
func (s *Searcher) Module() controller.Module {
	return controller.Module{Name: "search", Start: s.findUpgrade, Kinds: []controller.Declaration{{Schema: SearchSchema, Kind: controller.Kind{Controller: searchControl{}, Folder: controller.SearchesPath}}}}
}
