package eventrecorder

import (
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Awaited makes one log reader wait for the contexts of replicated events. Events and contexts
// arrive on different streams, and a reader that passed an event before its context arrived could
// never attribute it. The reader therefore pauses before such an event, for at most ContextWithin,
// and only once for each context that never arrives. It is not safe for concurrent use.
type Awaited struct {
	tree    *tree.Tree
	self    model.NodeID
	Now     func() time.Time
	missing map[model.ContextID]bool // contexts that did not arrive in time: removed or refused
}

// maxMissing is the maximum number of missing contexts remembered.
const maxMissing = 10_000

// LookAgain is how often a waiting reader checks whether the context has arrived.
const LookAgain = 200 * time.Millisecond

// Holds reports whether the reader must pause before an event.
func (a *Awaited) Holds(e *model.KeptEvent) bool {
	needsNoContext := IsOf(e.Origin, a.self) || e.Context.IsZero()
	if needsNoContext || a.missing[e.Context] || len(a.tree.ByID(e.Context)) > 0 {
		return false
	}
	if a.Now().Sub(e.Key.Time().Std()).Abs() < ContextWithin { // Abs, so that a clock set back does not extend the wait
		return true
	}
	if len(a.missing) >= maxMissing {
		clear(a.missing)
	}
	a.missing[e.Context] = true
	return false
}

// NewAwaited returns the state for one reader.
func NewAwaited(env controller.Env) *Awaited {
	return &Awaited{tree: env.Tree, self: env.ID, Now: env.Now, missing: map[model.ContextID]bool{}}
}
