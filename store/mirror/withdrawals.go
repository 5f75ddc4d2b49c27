package mirror

import (
	"maps"
	"slices"

	"banyan/model"
)

// maxWithdrawnPaths keeps Withdrawals small enough to be stored whole after each change.
const maxWithdrawnPaths = 256

// Withdrawals says what an older copy of a mirror's file must not show. A cluster commits it, because its
// members copy the file itself only in the background. The numbers are this node's change numbers.
type Withdrawals struct {
	// Paths has the change that withdrew a context or some of its entries, by its path below the mount.
	Paths map[model.Path]uint64 `json:"paths,omitempty"`
	// Through covers the withdrawals that Paths lacks. A file that ends before it is deleted.
	Through uint64 `json:"through,omitempty"`
}

// Add records a withdrawal.
func (w *Withdrawals) Add(path model.Path, change uint64) {
	if w.Paths == nil {
		w.Paths = map[model.Path]uint64{}
	}
	w.Paths[path] = change
	if len(w.Paths) > maxWithdrawnPaths {
		w.AddAll(slices.Sorted(maps.Values(w.Paths))[maxWithdrawnPaths/2])
	}
}

// AddAll records that anything may have been withdrawn up to a change.
func (w *Withdrawals) AddAll(change uint64) {
	w.Through = max(w.Through, change)
	maps.DeleteFunc(w.Paths, func(_ model.Path, at uint64) bool { return at <= change })
}

// dropWithdrawn deletes what was withdrawn after the file was copied. If there is any, it clears the
// chain, so that the provider compares and sends again what it still exports. The caller holds io.
func (m *Mirror) dropWithdrawn(w *Withdrawals) error {
	if m.change > 0 && m.change < w.Through {
		m.recreate()
		return nil
	}

	var outdated []model.Path
	for path, change := range w.Paths {
		if change > m.change {
			outdated = append(outdated, path)
		}
	}
	if outdated == nil {
		return nil
	}

	batch := mirrorBatch{state: new(m.state)}
	batch.state.Chain, batch.state.Position = nil, 0
	for _, path := range outdated {
		batch.removals = append(batch.removals, Removal{Path: path, Change: w.Paths[path], Withdrawn: true})
	}
	return m.session.Transaction(func() error { return m.write(&batch) })
}
