package replication

// This file lets the tests of whole nodes read guarded state, and set times that they cannot wait for.

import (
	"time"

	"banyan/model"
)

// SetCaughtUp sets since when a mount has had all its contexts. The zero time means that it has not.
func (l *syncedMounts) SetCaughtUp(mount model.ContextID, since time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if since.IsZero() {
		delete(l.All, mount)
	} else {
		l.All[mount] = since
	}
}

// SetBehindSince sets when the backlog began. The zero time means that there is none.
func (l *CopiedLog) SetBehindSince(since time.Time) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.Behind = since
}

// Cached returns how many exports are cached.
func (x *eventExports) Cached() int {
	x.mu.Lock()
	defer x.mu.Unlock()
	return len(x.Known)
}
