package search

import (
	"maps"
	"sync"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/tree"
)

// Owners knows which nodes own something in a part of the tree. To find that out all of it is gone through, so it is done seldom, and only where the tree has
// changed.
type Owners struct {
	Tree   *tree.Tree
	Below  model.Path
	Self   model.NodeID             // counts in any case
	Counts func(*tree.Context) bool // nil for all contexts
	Sets   *atomic.Uint64           // numbers of sets come from there

	Mu   sync.Mutex // guards all below
	all  map[model.NodeID]bool
	set  uint64 // another one whenever the nodes are others
	As   time.Time
	head uint64
}

// Now are the owners as they are known, and the number of this set of them.
func (o *Owners) Now() (all map[model.NodeID]bool, set uint64) {
	o.Mu.Lock()
	defer o.Mu.Unlock()
	head := o.Tree.ChangeHead()
	if o.all != nil && (o.head == head || time.Since(o.As) < KnownOwners) {
		return o.all, o.set
	}
	o.head = head
	found := map[model.NodeID]bool{o.Self: true}
	o.Tree.Walk(o.Below, nil, func(c *tree.Context) bool {
		if n := len(c.Route); n > 0 && !found[c.Route[n-1].Node] && (o.Counts == nil || o.Counts(c)) {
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

// KnownOwners is how long it counts at least who owns what a mount or an export has: to find that out, all of its contexts are gone through.
const KnownOwners = 5 * time.Second
