package history

import (
	"context"
	"errors"
	"slices"
	"strings"
	"time"

	"banyan/model"
	"banyan/server/internal/federation/withdrawal"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/server/internal/timeseries/history/archive/disk"
)

const (
	// spaceWithheld has the holds of copies. A key is the provider's ID, the context's ID and the
	// variable's name, separated by spaces. With an empty name it stands for all variables.
	spaceWithheld = "history-withheld"
	// sweepHoldsAbove is how many holds there may be before those of expired copies are dropped.
	sweepHoldsAbove = 100_000
)

// holdPrefix returns the key of the hold of a whole context, which also begins those of its variables.
func holdPrefix(key archive.Key) string { return key.Via + " " + key.Context.String() + " " }

// withheldBy returns the distance of the node that withholds a copy, or 0, as of the last round of
// package withdrawal.
func (h *History) withheldBy(key archive.Key) withdrawal.Distance {
	if h.withheld.Len() == 0 {
		return 0
	}
	prefix := holdPrefix(key)
	return max(h.withheld.Of(prefix).Distance, h.withheld.Of(prefix+key.Name).Distance)
}

// isWithheld reports whether a copy must not be read. A variable that is back in the tree is exported
// again, and so is not withheld.
func (h *History) isWithheld(key archive.Key) bool {
	return key.IsCopy() && h.withheldBy(key) != 0 && disk.VariableOf(h.cfg.Tree, key) == nil
}

// FollowWithdrawals is the withdrawal.Store of the history copies, of their labels and tags, and of the
// lists of removed series. It hides what is withheld, and deletes what is purged.
func (h *History) FollowWithdrawals(ctx context.Context, round *withdrawal.Round) error {
	h.unlistWithdrawn(ctx, round)
	copiesErr := h.withdrawCopies(ctx, round)
	return errors.Join(copiesErr, h.withdrawNames(ctx, round))
}

// withdrawCopies applies a round's verdicts to the copies that are not in the tree.
func (h *History) withdrawCopies(ctx context.Context, round *withdrawal.Round) error {
	keys, err := h.archive.UnmountedCopies(ctx, round.Paths())
	if err != nil {
		return err
	}
	keys = slices.DeleteFunc(keys, func(key archive.Key) bool { // a provider cannot withdraw what another has sent
		m := round.MountOf(key.Path)
		return m == nil || !h.answersFor(m, key)
	})
	verdicts := withdrawal.Judge(ctx, round, keys, h.storedEntry)

	distances := make([]withdrawal.Distance, len(keys))
	var purged []archive.Key
	hidden, returned := 0, 0
	for i, key := range keys {
		before := h.withheldBy(key)
		distances[i] = verdicts[i].After(before)
		switch {
		case verdicts[i].State == withdrawal.Purged:
			purged = append(purged, key)
		case before == 0 && distances[i] != 0:
			hidden++
		case before != 0 && distances[i] == 0:
			returned++
		}
	}
	if hidden > 0 {
		h.cfg.Log.Warn("hiding the copied history of variables that are no longer exported to this node", "series", hidden)
	}
	if hidden+returned > 0 {
		defer h.orphans.stale.Store(true)
	}

	if err := h.storeHolds(ctx, round, keys, distances); err != nil {
		return err
	}
	if len(purged) == 0 {
		return h.sweepHolds(ctx)
	}

	h.cfg.Log.Warn("deleting the copied history that its provider has purged", "series", len(purged))
	defer h.orphans.stale.Store(true)
	if err := h.archive.Erase(ctx, purged); err != nil {
		return err
	}
	for i := range keys {
		if verdicts[i].State == withdrawal.Purged {
			distances[i] = 0
		}
	}
	return h.storeHolds(ctx, round, keys, distances)
}

// storeHolds replaces the holds of the contexts that keys belong to. It also lifts the holds of contexts
// that are back with all their variables.
func (h *History) storeHolds(ctx context.Context, round *withdrawal.Round, keys []archive.Key, distances []withdrawal.Distance) error {
	// A context that is gone needs only one hold, if all its copies are withheld at the same distance.
	shared := map[string]withdrawal.Distance{}
	for i, key := range keys {
		prefix := holdPrefix(key)
		if common, known := shared[prefix]; !known && len(h.cfg.Tree.ByID(key.Context)) == 0 {
			shared[prefix] = distances[i]
		} else if common != distances[i] || !known {
			shared[prefix] = 0
		}
	}

	changed := map[string]withdrawal.Hold{}
	for key := range h.withheld.All {
		prefix := key[:strings.LastIndexByte(key, ' ')+1]
		if _, judged := shared[prefix]; judged || h.isBack(round, prefix) {
			changed[key] = withdrawal.Hold{}
		}
	}
	for i, key := range keys {
		if distances[i] == 0 {
			continue
		}
		at := holdPrefix(key)
		if shared[at] == 0 {
			at += key.Name
		}
		changed[at] = withdrawal.Hold{Distance: max(distances[i], changed[at].Distance)}
	}
	return h.withheld.Update(ctx, h.cfg.Commits, changed)
}

// isBack reports whether the context of a hold is in the tree, below one of a round's mounts.
func (h *History) isBack(round *withdrawal.Round, prefix string) bool {
	via, rest, _ := strings.Cut(prefix, " ")
	id, _ := model.ParseContextID(strings.TrimSpace(rest)) // holdPrefix has written it
	return slices.ContainsFunc(h.cfg.Tree.ByID(id), func(path model.Path) bool {
		m := round.MountOf(path)
		return m != nil && m.Peer().String() == via
	})
}

// sweepHolds drops the holds of copies that have expired. It waits until there are many, because on a
// cluster member a missing copy may just not have been replicated yet.
func (h *History) sweepHolds(ctx context.Context) error {
	if h.withheld.Len() <= max(sweepHoldsAbove, 2*h.holdsAfterSweep) {
		return nil
	}
	keys, err := h.archive.UnmountedCopies(ctx, []model.Path{model.Root})
	if err != nil {
		return err
	}

	changed := map[string]withdrawal.Hold{}
	for key := range h.withheld.All {
		changed[key] = withdrawal.Hold{}
	}
	for _, key := range keys {
		delete(changed, holdPrefix(key))
		delete(changed, holdPrefix(key)+key.Name)
	}
	h.holdsAfterSweep = h.withheld.Len() - len(changed)
	return h.withheld.Update(ctx, h.cfg.Commits, changed)
}

func (h *History) storedEntry(key archive.Key) withdrawal.Entry {
	return withdrawal.Entry{Path: key.Path, Context: key.Context, Kind: key.Kind, Name: key.Name, Sort: model.EntryVariable, Withheld: h.withheldBy(key)}
}

// unlistWithdrawn drops the cached lists of removed series that have withdrawn ones.
func (h *History) unlistWithdrawn(ctx context.Context, round *withdrawal.Round) {
	var listed []Removed
	h.removed.mu.Lock()
	for point, list := range h.removed.byMount {
		if round.MountOf(point.Path) != nil {
			listed = append(listed, list.series...)
		}
	}
	h.removed.mu.Unlock()

	verdicts := withdrawal.Judge(ctx, round, listed, func(r Removed) withdrawal.Entry { return h.storedEntry(archive.KeyOf(r.Context, r.Variable)) })

	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	for i, r := range listed {
		if verdicts[i].Withdrawn() {
			delete(h.removed.byMount, round.MountOf(r.Context.Path).MountPoint)
		}
	}

	// An export may also have been widened, which brings back removed series without a change of the tree.
	for point, list := range h.removed.byMount {
		if round.MountOf(point.Path) != nil {
			list.due = time.Time{}
		}
	}
}
