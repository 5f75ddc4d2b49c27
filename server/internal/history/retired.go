package history

import (
	"context"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/history/archive"
)

// Copied is what this node has copied of a subtree.
type Copied struct {
	Series int
	Until  int64        // of the newest point, in Unix milliseconds
	Rules  []model.Path // the history-copies that keep them readable
}

// CopiedBelow summarises the copies at and below a path.
func (h *History) CopiedBelow(ctx context.Context, below model.Path) (copied Copied, err error) {
	keys, err := h.archive.Copies(ctx, below)
	if err != nil {
		return copied, err
	}
	ended, err := h.archive.Ended(ctx, keys)

	rules := *h.copies.Load()
	for _, e := range ended {
		copied.Series, copied.Until = copied.Series+1, max(copied.Until, e.Until)
		rule := rules.of(e.Key.Address)
		if rule == nil {
			continue
		}
		for _, path := range h.cfg.Tree.ByID(rule.id) {
			if !slices.Contains(copied.Rules, path) {
				copied.Rules = append(copied.Rules, path)
			}
		}
	}
	return copied, err
}

// catchUpWithin is how long copies may take to fetch the last samples of a site.
const catchUpWithin = 30 * time.Second

// CatchUp has each copy fetch what is new, and returns once that is on disk, also at the other members of
// a cluster. The copy of a site or device that is about to be removed cannot be completed later.
func (h *History) CatchUp(ctx context.Context) error {
	fetching, cancel := context.WithTimeout(ctx, catchUpWithin)
	defer cancel()
	for _, hurry := range h.hurry.Range {
		done := make(chan struct{})
		select {
		case hurry.(chan chan struct{}) <- done:
		case <-fetching.Done():
		}
		select {
		case <-done:
		case <-fetching.Done():
		}
	}

	stored := h.cfg.Now().UnixMilli()
	if err := h.archive.Sync(ctx); err != nil {
		return err
	}
	for h.outbound.CopiedUntil() <= stored && backoff.Sleep(ctx, 50*time.Millisecond) {
	}
	return ctx.Err()
}

// Retire ends the history of a site that has left the tree. Unless copies of it are kept, the next site
// at its path inherits nothing.
func (h *History) Retire(ctx context.Context, site model.Path, deleteCopies bool) error {
	defer h.orphans.stale.Store(true)
	keys, err := h.archive.UnmountedCopies(ctx, []model.Path{site})
	keys = slices.DeleteFunc(keys, func(key archive.Key) bool { return !site.Contains(key.Path) })
	if err != nil || len(keys) > 0 && !deleteCopies {
		return err
	}

	err = h.forgetNames(ctx, func(all []namedContext) []namedContext {
		return slices.DeleteFunc(all, func(c namedContext) bool { return !site.Contains(c.Path) })
	})
	if err != nil {
		return err
	}
	if err := h.forgetHandovers(ctx, site); err != nil || len(keys) == 0 {
		return err
	}
	return h.archive.Erase(ctx, keys)
}
