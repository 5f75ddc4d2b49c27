package history

import (
	"context"
	"errors"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/controller"
	"banyan/tree"
)

// followMovesEvery is how often paths are compared without a signal, for moves on the tiers below.
const followMovesEvery = time.Minute

// noteMounts wakes runMoves when a mount has changed.
func (h *History) noteMounts(changed []tree.Context, removed []tree.Tombstone) {
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return c.Schema.Kind == controller.KindMount }) ||
		slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return t.Kind == controller.KindMount }) {
		controller.Signal(h.sitesMoved)
	}
}

// runMoves keeps what is stored by path in step with the paths of sites.
func (h *History) runMoves(ctx context.Context) error {
	ticker := time.NewTicker(followMovesEvery)
	defer ticker.Stop()
	points := map[model.ContextID]model.Path{}
	for _, mount := range controller.DirectlyBelow(h.cfg.Tree, controller.MountsPath) {
		points[mount.ID], _ = model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
	}

	for {
		select {
		case <-ctx.Done():
			return nil
		case <-h.sitesMoved:
			h.cfg.Links().Settle(ctx)
			h.orphans.stale.Store(true)
		case <-ticker.C:
		}
		if err := errors.Join(h.moveCopies(ctx, points), h.savePlaces(ctx)); err != nil && ctx.Err() == nil {
			h.cfg.Log.Warn("history cannot follow a moved site yet", "error", err)
		}
	}
}

// moveCopies updates points, which has the path of each mount's copies.
func (h *History) moveCopies(ctx context.Context, points map[model.ContextID]model.Path) error {
	for _, m := range h.cfg.Links().AllMounts() {
		if from, known := points[m.ID]; known && from != m.Path {
			err := h.archive.MoveCopies(ctx, m.Peer(), from, m.Path)
			h.orphans.stale.Store(true)
			if err != nil {
				return err
			}
		}
		points[m.ID] = m.Path
	}
	return nil
}
