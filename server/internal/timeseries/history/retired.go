package history

import (
	"context"
	"fmt"
	"slices"
	"strings"
	"time"

	"banyan/internal/backoff"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// Copied is what this node has copied of a subtree.
type Copied struct {
	Series int
	// Withheld is how many of them the site has withdrawn. Until and Rules leave those out.
	Withheld int
	Until    int64        // of the newest point, in Unix milliseconds
	Rules    []model.Path // the history-copies that keep them readable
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
		copied.Series++
		if h.isWithheld(e.Key) {
			copied.Withheld++
			continue
		}
		copied.Until = max(copied.Until, e.Until)
		rule := rules.match(e.Key.Address)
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

// catchUpTimeout is how long copies may take to fetch the last samples of a site.
const catchUpTimeout = 30 * time.Second

// CatchUp makes each history-copy fetch its new samples, and returns once they are on disk, including
// on the other members of a cluster. Call it before removing a site or device, whose copy cannot be
// completed later. late is set if the time ran out first.
func (h *History) CatchUp(ctx context.Context) (late bool, err error) {
	fetching, cancel := context.WithTimeout(ctx, catchUpTimeout)
	defer cancel()
	for _, hurry := range h.catchUpRequests.Range {
		done := make(chan struct{})
		select {
		case hurry.(chan chan struct{}) <- done:
		case <-fetching.Done():
		}
		select {
		case <-done:
		case <-fetching.Done():
			late = true
		}
	}

	stored := h.cfg.Now().UnixMilli()
	if err := h.archive.Sync(ctx); err != nil {
		return late, err
	}
	for h.outbound.CopiedUntil() <= stored && backoff.Sleep(ctx, 50*time.Millisecond) {
	}
	return late, ctx.Err()
}

// CopyLag says why a copy may lack the last samples at and below a path, or is empty if none does.
// late is the result of CatchUp.
func (h *History) CopyLag(below model.Path, late bool) string {
	owners := map[string]bool{}
	h.cfg.Tree.Walk(below, nil, func(c *tree.Context) bool {
		if !controller.Own(c) {
			owners[h.Owner(c).Name] = true
		}
		return true
	})

	for _, rule := range *h.copies.Load() {
		paths := h.cfg.Tree.ByID(rule.id)
		if len(paths) == 0 || len(owners) == 0 || !rule.reaches(below) {
			continue
		}
		state := h.cfg.Variable(paths[0], "state").Text()
		switch missing, _ := h.missing.Load(rule.id); {
		case late:
			return fmt.Sprintf("the history copy did not catch up within %s", catchUpTimeout)
		case state == stateFailing || state == stateCatchingUp:
			return "the history copy is " + strings.ReplaceAll(state, "-", " ")
		case missing != nil:
			for _, name := range missing.([]string) { //nolint:forcetypeassert // nothing else is stored
				if owners[name] {
					return name + " does not answer the history copy"
				}
			}
		}
	}
	return ""
}

// Retire ends the history of a site that has left the tree. If it has copies and deleteCopies is false,
// everything is kept. Otherwise all is deleted, and the next site at its path inherits nothing.
func (h *History) Retire(ctx context.Context, site model.Path, deleteCopies bool) error {
	defer h.orphans.stale.Store(true)
	keys, err := h.archive.UnmountedCopies(ctx, []model.Path{site})
	keys = slices.DeleteFunc(keys, func(key archive.Key) bool { return !site.Contains(key.Path) })
	if err != nil || len(keys) > 0 && !deleteCopies {
		return err
	}

	err = h.updateNames(ctx, func(all []namedContext) {
		for i := range all {
			if site.Contains(all[i].Path) {
				all[i] = namedContext{}
			}
		}
	})
	if err != nil {
		return err
	}
	if err := h.forgetHandovers(ctx, site); err != nil || len(keys) == 0 {
		return err
	}
	return h.archive.Erase(ctx, keys)
}

// HasCopies reports whether any series was copied from below a path.
func (h *History) HasCopies(ctx context.Context, below model.Path) (bool, error) {
	keys, err := h.archive.Copies(ctx, below)
	return len(keys) > 0, err
}
