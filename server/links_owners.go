package server

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/tree"
)

// owners knows which nodes own something in a part of the tree. To find that out all of it is gone through, so it is done seldom, and only where the tree has
// changed.
type owners struct {
	tree   *tree.Tree
	below  model.Path
	self   model.NodeID             // counts in any case
	counts func(*tree.Context) bool // nil for all contexts
	sets   *atomic.Uint64           // numbers of sets come from there

	mu   sync.Mutex // guards all below
	all  map[model.NodeID]bool
	set  uint64 // another one whenever the nodes are others
	as   time.Time
	head uint64
}

// now are the owners as they are known, and the number of this set of them.
func (o *owners) now() (all map[model.NodeID]bool, set uint64) {
	o.mu.Lock()
	defer o.mu.Unlock()
	head := o.tree.ChangeHead()
	if o.all != nil && (o.head == head || time.Since(o.as) < knownOwners) {
		return o.all, o.set
	}
	o.head = head
	found := map[model.NodeID]bool{o.self: true}
	o.tree.Walk(o.below, nil, func(c *tree.Context) bool {
		if n := len(c.Route); n > 0 && !found[c.Route[n-1].Node] && (o.counts == nil || o.counts(c)) {
			found[c.Route[n-1].Node] = true
		}
		return true
	})
	if !maps.Equal(found, o.all) {
		o.all, o.set = found, o.sets.Add(1)
	}
	o.as = time.Now()
	return o.all, o.set
}

// knownOwners is how long it counts at least who owns what a mount or an export has: to find that out, all of its contexts are gone through.
const knownOwners = 5 * time.Second
