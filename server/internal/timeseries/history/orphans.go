package history

import (
	"cmp"
	"context"
	"slices"
	"sort"
	"sync/atomic"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/federation/links"
	"banyan/server/internal/federation/withdrawal"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"
)

// An orphan is a copied series whose owner has left this node's tree, because its site was retired or
// its probe replaced by a new node. No other node can list or read it, so this node serves it as a
// removed variable. A context that merely disappeared from a node that is still mounted is no orphan:
// either it was withdrawn, or its owner lists it.

// orphanList is immutable.
type orphanList struct {
	series  []Removed    // by address, the latest first
	unasked []model.Path // mounts whose provider has yet to confirm their orphans
	due     time.Time

	// Of tenants: the result of tenantOwners, and of formerCopies.
	owners map[string]uint64
	former map[string][]archive.Ended
}

// at returns the orphans that were at an address.
func (l *orphanList) at(address model.Address) []Removed {
	first, _ := slices.BinarySearchFunc(l.series, address, compareAddress)
	rest := l.series[first:]
	return rest[:sort.Search(len(rest), func(i int) bool { return rest[i].Address() != address })]
}

type orphanCache struct {
	listing chan struct{} // a lock, held while the orphans are being listed
	stale   atomic.Bool
	list    atomic.Pointer[orphanList]
}

// noteOrphaned invalidates the list of orphans if a whole subtree of another node has gone. It ignores
// parts of devices, which come and go too often.
func (h *History) noteOrphaned(gone *tree.Tombstone) {
	if gone.Path.Parent().Base() == isolation.Root.Base() { // the next tenant of that name must not see them
		h.orphans.stale.Store(true)
	}
	if gone.ID.Node == h.cfg.ID {
		return
	}
	if parent, exists := h.cfg.Tree.Lookup(gone.Path.Parent()); !exists || parent.ID.Node != gone.ID.Node {
		h.orphans.stale.Store(true)
	}
}

// readOrphans returns a current list, which is never nil. As in readRemoved, a request from a link
// waits only briefly for a listing that is already running.
func (h *History) readOrphans(ctx context.Context, who access.Principal) (*orphanList, error) {
	cache := &h.orphans
	if len(*h.copies.Load()) == 0 {
		return &orphanList{}, nil
	}
	h.removed.mu.Lock()
	h.noteRemovals()
	h.removed.mu.Unlock()

	waitCtx := ctx
	if who.Link != "" {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(ctx, listTimeout)
		defer cancel()
	}
	select {
	case cache.listing <- struct{}{}:
		defer func() { <-cache.listing }()
	case <-waitCtx.Done():
		return &orphanList{series: cmp.Or(cache.list.Load(), &orphanList{}).series, unasked: []model.Path{model.Root}}, ctx.Err()
	}

	old := cache.list.Load()
	if !cache.stale.Swap(false) && old != nil && time.Now().Before(old.due) {
		return old, nil
	}
	listing, cancel := context.WithTimeout(context.WithoutCancel(ctx), listOwnTimeout)
	defer cancel()
	list, err := h.findOrphans(listing, cmp.Or(old, &orphanList{}))
	if err != nil {
		cache.stale.Store(true)
		return &orphanList{}, err
	}
	cache.list.Store(list)
	return list, nil
}

// findOrphans builds a new list from the copies that are not in the tree. A copy below a mount is an
// orphan only if the mount's provider confirms it.
func (h *History) findOrphans(ctx context.Context, old *orphanList) (*orphanList, error) {
	keys, err := h.archive.UnmountedCopies(ctx, []model.Path{model.Root})
	if err != nil {
		return nil, err
	}

	owners, err := h.tenantOwners(ctx)
	if err != nil {
		return nil, err
	}

	rules := *h.copies.Load()
	mounts := h.cfg.Links().AllMounts()
	var unlinked []archive.Key
	byMount := map[*links.Mount][]archive.Key{}
	for _, key := range keys {
		copied := rules.match(key.Address) != nil && canBeOrphaned(key.Kind)
		if !copied || h.isOfFormerTenant(key, owners) || h.withheldBy(key) != 0 {
			continue
		}
		if i := slices.IndexFunc(mounts, func(m *links.Mount) bool { return m.Path.Contains(key.Path) && h.answersFor(m, key) }); i >= 0 {
			byMount[mounts[i]] = append(byMount[mounts[i]], key)
		} else {
			unlinked = append(unlinked, key)
		}
	}

	list := &orphanList{due: time.Now().Add(relistOwnAfter), owners: owners}
	if list.former, err = h.formerCopies(ctx); err != nil {
		return nil, err
	}
	keys = unlinked
	for m, candidates := range byMount {
		confirmed, err := h.confirmOrphans(ctx, m, candidates)
		if err != nil { // keep the orphans that it confirmed earlier
			list.unasked = append(list.unasked, m.Path)
			list.due = time.Now().Add(listRetryAfter)
			confirmed = slices.DeleteFunc(candidates, func(key archive.Key) bool { return !old.has(key) })
		}
		keys = append(keys, confirmed...)
	}

	list.series, err = h.describeOrphans(ctx, keys)
	return list, err
}

func (l *orphanList) has(key archive.Key) bool {
	return slices.ContainsFunc(l.at(key.Address), func(r Removed) bool { return r.Context.ID == key.Context })
}

// confirmOrphans returns those copies of a mount whose owner is no longer below the mount, and which
// its provider has not withdrawn.
func (h *History) confirmOrphans(ctx context.Context, m *links.Mount, keys []archive.Key) (found []archive.Key, err error) {
	owners := map[model.NodeID]bool{m.Peer(): true}
	h.cfg.Tree.Walk(m.Path, nil, func(c *tree.Context) bool {
		owners[c.ID.Node] = true
		return true
	})

	var candidates []archive.Key
	var entries []withdrawal.Entry
	for _, key := range keys {
		if !owners[key.Context.Node] {
			candidates = append(candidates, key)
			entries = append(entries, h.storedEntry(key))
		}
	}

	asking, cancel := context.WithTimeout(ctx, listTimeout)
	defer cancel()
	confirmed, err := h.cfg.Withdrawal.Confirmed(asking, m, entries)
	for i, is := range confirmed {
		if is {
			found = append(found, candidates[i])
		}
	}
	return found, err
}

func (h *History) describeOrphans(ctx context.Context, keys []archive.Key) (found []Removed, err error) {
	ended, err := h.archive.Ended(ctx, keys)
	if err != nil {
		return nil, err
	}
	for _, e := range ended {
		found = appendRemoved(found, e, nil)
		if c := found[len(found)-1].Context; c.Route == nil {
			c.Route = routeOf(e.Key)
		}
	}
	if err := h.describeFromOwners(ctx, found); err != nil {
		return nil, err
	}
	slices.SortStableFunc(found, compareRemoved)
	return found, nil
}

// routeOf returns the part of the route to the owner that a key reveals. IDs stand in for node names.
func routeOf(key archive.Key) tree.Route {
	via, _ := model.ParseNodeID(key.Via) // KeyOf has written it
	route := tree.Route{{Node: via, Name: via.Short()}}
	if owner := key.Context.Node; owner != via {
		route = append(route, tree.Hop{Node: owner, Name: owner.Short()})
	}
	return route
}

// endOrphan turns a final GapNotCopied into the end of the series, since nothing more will be copied.
func endOrphan(s *Series) {
	if n := len(s.Points); n > 0 && s.Next == 0 && s.Points[n-1].Code == archive.GapNotCopied {
		s.Points[n-1].Code = archive.GapDisabled
	}
}
