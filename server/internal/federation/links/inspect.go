package links

// This file lets tests of whole nodes inspect guarded state and pause the reconcile loop.

import (
	"maps"
	"slices"
	"sync"

	"banyan/model"
)

// WatchedPaths returns the contexts and the subtrees for which clients want live samples now.
func (l *Links) WatchedPaths() (at, below []model.Path) {
	i := l.Interests
	i.mu.Lock()
	defer i.mu.Unlock()
	for w := range i.Looks {
		if w.Until.IsZero() {
			at = append(at, w.At...)
			below = append(below, w.Below...)
		}
	}
	return at, below
}

// PolicyKeys returns LINK/EXPORT for each enrolment policy that a consumer has sent.
func (l *Links) PolicyKeys() []string {
	l.mu.RLock()
	defer l.mu.RUnlock()
	return slices.Sorted(maps.Keys(l.Permits))
}

// PauseReconcile makes Reconcile wait until resume is called, as it does while a pinned root CA is
// replaced.
func (l *Links) PauseReconcile() (resume func()) {
	l.pinning.Lock()
	return sync.OnceFunc(l.pinning.Unlock)
}
