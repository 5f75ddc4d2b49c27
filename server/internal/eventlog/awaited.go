package eventlog

import (
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// Awaited are the contexts that one reader of a log waits for. Events of other nodes and their contexts come by different streams: who reads on past an event whose context is not
// here yet never learns whose it was. So a reader stops before it, for contextWithin at most, and only once for each context that does not come. It is for one goroutine.
type Awaited struct {
	tree *tree.Tree
	self model.NodeID
	Now  func() time.Time
	vain map[model.ContextID]bool // did not come in time: they are gone, or were refused
}

// mostVain is how many of them are remembered.
const mostVain = 10_000

// LookAgain is how often somebody who waits looks whether a context has come.
const LookAgain = 200 * time.Millisecond

// Holds reports whether reading has to stop before an event.
func (a *Awaited) Holds(e *model.KeptEvent) bool {
	if e.Origin == a.self || e.Context.IsZero() || a.vain[e.Context] || len(a.tree.ByID(e.Context)) > 0 {
		return false
	}
	if a.Now().Sub(e.Key.Time().Std()).Abs() < ContextWithin { // a clock that went back is no reason to wait for longer
		return true
	}
	if len(a.vain) >= mostVain {
		clear(a.vain)
	}
	a.vain[e.Context] = true
	return false
}

// NewAwaited makes the state of one reader.
func NewAwaited(env controller.Env) *Awaited {
	return &Awaited{tree: env.Tree, self: env.ID, Now: env.Now, vain: map[model.ContextID]bool{}}
}
