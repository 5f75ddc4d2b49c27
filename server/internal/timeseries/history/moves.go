package history

import (
	"context"
	"errors"
	"slices"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/references"
	"banyan/tree"
)

// checkMovesEvery is how often paths are compared without a signal, to notice moves on lower tiers.
const checkMovesEvery = time.Minute

// keptMoves is how many of its own moves a node keeps for reports.
const keptMoves = 100_000

// noteMounts wakes runMoves when a mount has changed.
func (h *History) noteMounts(changed []tree.Context, removed []tree.Tombstone) {
	if slices.ContainsFunc(changed, func(c tree.Context) bool { return c.Schema.Kind == controller.KindMount }) ||
		slices.ContainsFunc(removed, func(t tree.Tombstone) bool { return t.Kind == controller.KindMount }) {
		controller.Signal(h.sitesMoved)
	}
}

// copyPaths has, for each mount, the path under which its copies are stored.
type copyPaths struct {
	mu      sync.Mutex // guards byMount, and is held while copies are moved
	byMount map[model.ContextID]model.Path
}

func (h *History) startMoves(context.Context) error {
	h.copyPaths.byMount = map[model.ContextID]model.Path{}
	for _, mount := range controller.DirectlyBelow(h.cfg.Tree, controller.MountsPath) {
		h.copyPaths.byMount[mount.ID], _ = model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
	}
	return nil
}

// runMoves keeps what is stored by path in step with the paths of sites.
func (h *History) runMoves(ctx context.Context) error {
	ticker := time.NewTicker(checkMovesEvery)
	defer ticker.Stop()
	for trims := time.Tick(time.Hour); ; {
		select {
		case <-ctx.Done():
			return nil
		case <-trims:
			if err := h.cfg.Router.TrimMoves(ctx, keptMoves); err != nil {
				h.cfg.Log.Debug("the oldest moves cannot be deleted yet", "error", err)
			}
		case <-h.sitesMoved:
			h.cfg.Links().Settle(ctx)
			h.orphans.stale.Store(true)
		case <-ticker.C:
		}
		if err := h.Remember(ctx); err != nil && ctx.Err() == nil {
			h.cfg.Log.Warn("history cannot follow a moved site yet", "error", err)
		}
	}
}

// Remember updates from the tree all the data that outlives a site: the paths of its copies, its labels
// and tags, and its handovers.
func (h *History) Remember(ctx context.Context) error {
	return errors.Join(h.moveCopies(ctx), h.saveOwners(ctx), h.saveHandoverPaths(ctx))
}

func (h *History) moveCopies(ctx context.Context) error {
	h.copyPaths.mu.Lock()
	defer h.copyPaths.mu.Unlock()
	for _, m := range h.cfg.Links().AllMounts() {
		if from, known := h.copyPaths.byMount[m.ID]; known && from != m.Path {
			if err := h.moveSite(ctx, m.Peer(), &references.Move{From: from, To: m.Path}); err != nil {
				return err
			}
		}
		h.copyPaths.byMount[m.ID] = m.Path
	}
	return nil
}

// moveSite moves all stored data of a peer to its new path, including the sites rerouted behind it.
func (h *History) moveSite(ctx context.Context, peer model.NodeID, move *references.Move) error {
	defer h.orphans.stale.Store(true)
	for _, sender := range append(h.reroutedBehind(peer), peer) {
		if err := h.archive.MoveCopies(ctx, sender, move.From, move.To); err != nil {
			return err
		}
	}
	if err := h.moveHandovers(ctx, move); err != nil {
		return err
	}
	return h.moveNames(ctx, move)
}
