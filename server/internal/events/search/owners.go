package search

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/tree"
)

// Owners caches which nodes own contexts in a subtree. Computing that walks the whole subtree, so
// it is done rarely, and only after the tree has changed.
type Owners struct {
	Tree   *tree.Tree
	Below  model.Path
	Self   model.NodeID             // always included
	Counts func(*tree.Context) bool // selects the contexts whose owners count; nil for all
	Sets   *atomic.Uint64           // generates set numbers

	mu   sync.Mutex // guards all below
	all  map[model.NodeID]bool
	set  uint64    // changes whenever the owners do
	As   time.Time // when all was computed
	head uint64    // the tree's change number at that time
}

// Now returns the cached owners, and a number that identifies this set of them.
func (o *Owners) Now() (all map[model.NodeID]bool, set uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	head := o.Tree.ChangeHead()
	if o.all != nil && (o.head == head || time.Since(o.As) < KnownOwners) {
		return o.all, o.set
	}
	o.head = head
	found := map[model.NodeID]bool{o.Self: true}
	o.Tree.Walk(o.Below, nil, func(c *tree.Context) bool {
		n := len(c.Route)
		newOwner := n > 0 && !found[c.Route[n-1].Node]
		if newOwner && (o.Counts == nil || o.Counts(c)) {
			found[c.Route[n-1].Node] = true
		}
		return true
	})
	if !maps.Equal(found, o.all) {
		o.all, o.set = found, o.Sets.Add(1)
	}
	o.As = time.Now()
	return o.all, o.set
}

// KnownOwners is the minimum time for which Owners caches its result.
const KnownOwners = 5 * time.Second

// Expire makes the next call of Now read the tree again, if that has changed. It is for tests.
func (o *Owners) Expire() {
	o.mu.Lock()
	defer o.mu.Unlock()
	o.As = time.Time{}
}
