package history

import (
	"context"
	"slices"

	"banyan/model"
	"banyan/server/internal/history/archive"
	"banyan/server/internal/withdrawal"
)

// EraseWithdrawn is the withdrawal.Store of the history copies, and of the lists of removed series.
func (h *History) EraseWithdrawn(ctx context.Context, round *withdrawal.Round) error {
	h.unlistWithdrawn(ctx, round)
	if err := h.forgetWithdrawnNames(ctx, round); err != nil {
		return err
	}

	keys, err := h.archive.UnmountedCopies(ctx, round.Paths())
	if err != nil {
		return err
	}
	keys = slices.DeleteFunc(keys, func(key archive.Key) bool { // a provider has no say in what another has sent
		m := round.MountOf(key.Path)
		return m == nil || m.Peer().String() != key.Via
	})
	if keys = withdrawal.Among(ctx, round, keys, storedEntry); len(keys) == 0 {
		return nil
	}
	h.cfg.Log.Warn("deleting the copied history of variables that are no longer exported to this node", "series", len(keys))
	defer h.orphans.stale.Store(true)
	return h.archive.Erase(ctx, keys)
}

func storedEntry(key archive.Key) withdrawal.Entry {
	return withdrawal.Entry{Path: key.Path, Context: key.Context, Kind: key.Kind, Name: key.Name, Sort: model.EntryVariable}
}

// unlistWithdrawn drops the cached lists of removed series that have withdrawn ones.
func (h *History) unlistWithdrawn(ctx context.Context, round *withdrawal.Round) {
	var listed []Removed
	h.removed.mu.Lock()
	for point, list := range h.removed.of {
		if round.MountOf(point.Path) != nil {
			listed = append(listed, list.series...)
		}
	}
	h.removed.mu.Unlock()

	listed = withdrawal.Among(ctx, round, listed, func(r Removed) withdrawal.Entry { return storedEntry(archive.KeyOf(r.Context, r.Variable)) })

	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	for _, r := range listed {
		delete(h.removed.of, round.MountOf(r.Context.Path).MountPoint)
	}
}
