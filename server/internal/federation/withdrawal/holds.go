package withdrawal

import (
	"context"
	"slices"
	"sync"

	"banyan/server/internal/core/controller"
	"banyan/store"
)

const changesAtOnce = 1000

// Hold marks stored data as hidden. The zero value means that it is not hidden.
type Hold struct {
	Distance Distance
	Note     string // whatever its store needs to ask about it again
}

// Holds is the set of holds of one store, under keys that the store chooses. They are stored as
// records, so that they outlive the mount, and so that backups and the members of a cluster have
// them. Any goroutine may read them, but only one changes them.
type Holds struct {
	space   string
	unsaved map[string]bool

	mu  sync.RWMutex // guards all
	all map[string]Hold
}

// NewHolds returns the holds of a record space. They are empty until Load is called.
func NewHolds(space string) *Holds {
	return &Holds{space: space, unsaved: map[string]bool{}, all: map[string]Hold{}}
}

// Load reads the records.
func (h *Holds) Load(ctx context.Context, from *store.Store) error {
	h.mu.Lock()
	defer h.mu.Unlock()
	return from.Records(ctx, h.space, "", func(key string, value []byte) error {
		if len(value) > 0 {
			h.all[key] = Hold{Distance(value[0]), string(value[1:])}
		}
		return nil
	})
}

// Of returns the hold of a key.
func (h *Holds) Of(key string) Hold {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return h.all[key]
}

// Len returns the number of holds.
func (h *Holds) Len() int {
	h.mu.RLock()
	defer h.mu.RUnlock()
	return len(h.all)
}

// All iterates over the holds without locking. Only the goroutine that changes them may call it.
func (h *Holds) All(visit func(key string, hold Hold) bool) {
	for key, hold := range h.all {
		if !visit(key, hold) {
			return
		}
	}
}

// Update sets some holds, and lifts those whose distance is 0. It takes effect at once, even if the
// disk is full; what could not be stored is stored by the next call.
func (h *Holds) Update(ctx context.Context, commits *controller.Commits, changed map[string]Hold) error {
	h.mu.Lock()
	for key, hold := range changed {
		if hold.Distance == 0 {
			hold = Hold{}
		}
		if hold == h.all[key] {
			continue
		}
		h.unsaved[key], h.all[key] = true, hold
		if hold.Distance == 0 {
			delete(h.all, key)
		}
	}
	h.mu.Unlock()

	// New holds come first, because they may take the place of those that are lifted.
	var puts, deletions []store.Change
	for key := range h.unsaved {
		if hold, held := h.all[key]; held {
			puts = append(puts, store.PutRecord{Space: h.space, Key: key, Value: append([]byte{byte(hold.Distance)}, hold.Note...)})
		} else {
			deletions = append(deletions, store.DeleteRecord{Space: h.space, Key: key})
		}
	}
	if err := commit(ctx, commits, append(puts, deletions...), changesAtOnce); err != nil {
		return err
	}
	h.unsaved = map[string]bool{}
	return nil
}

// commit stores changes in batches of batchSize.
func commit(ctx context.Context, commits *controller.Commits, changes []store.Change, batchSize int) error {
	for batch := range slices.Chunk(changes, batchSize) {
		if _, err := commits.Do(ctx, store.Commit{Class: store.ClassSettings, Changes: batch}); err != nil {
			return err
		}
	}
	return nil
}
