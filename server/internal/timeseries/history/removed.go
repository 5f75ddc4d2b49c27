package history

import (
	"cmp"
	"context"
	"maps"
	"slices"
	"strings"
	"sync"
	"time"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/timeseries/history/archive"
	"banyan/tree"

	"golang.org/x/sync/errgroup"
)

const (
	// relistAfter is how long a provider's list of removed series is used while the tree shows no
	// removal. This node's own list misses no removal, and is renewed only to drop expired series.
	relistAfter, relistOwnAfter = 5 * time.Minute, 6 * time.Hour
	// settleWithin is how long after a removal its series may still be absent from the owner's list.
	settleWithin = 3 * time.Second
	// A provider that fails to answer within listTimeout is not asked again for listRetryAfter.
	listTimeout, listRetryAfter = 5 * time.Second, 30 * time.Second
	// maxStalePaths is how many changed paths are remembered. Beyond it, everything is listed again.
	maxStalePaths = 256
	// maxOwnListings is how many subtrees are listed one by one. Each visits all unbound series in memory.
	maxOwnListings = 8
	listOwnTimeout = 30 * time.Second
	// maxRemoved bounds the removed series of one mount.
	maxRemoved   = 200_000
	listedAtOnce = 32
)

// Removed is the series of a variable that no longer exists. Times are Unix milliseconds.
type Removed struct {
	Context     *tree.Context   // has only ID, Path, Route, Label, its tags and the kind of its schema
	Variable    *model.Variable // has only Name, Type and Unit
	Above       []*tree.Context // ancestors that it inherited tags from, outermost first; not filtered by rights
	From, Until int64
	// Succeeded means that a later device has, or had, a series of its own at that address. Request.Left reads this one.
	Succeeded bool
}

// Address returns where the variable was.
func (r *Removed) Address() model.Address {
	return model.Address{Path: r.Context.Path, Name: r.Variable.Name}
}

func compareAddress(r Removed, at model.Address) int {
	return cmp.Or(r.Context.Path.Compare(at.Path), strings.Compare(r.Variable.Name, at.Name))
}

func compareRemoved(a, b Removed) int {
	return cmp.Or(compareAddress(a, b.Address()), cmp.Compare(b.Until, a.Until))
}

// removedLists caches the removed series of this node and of each mount, because a query cannot wait
// for every site to list them. The cache is not filtered by rights.
type removedLists struct {
	mu      sync.Mutex // guards the fields below, and those of the lists
	change  uint64     // the tree's change number up to which stale paths are marked
	byMount map[router.MountPoint]*removedList
}

// removedList is the cached list of one mount, or of this node if point is zero.
type removedList struct {
	point   router.MountPoint
	listing chan struct{} // a lock, held while the list is being renewed

	series       []Removed                 // in order of address; replaced, never changed
	stale        map[model.Path]staleSince // the subtrees that must be listed again
	due, retryAt time.Time
	partial      bool
	failed       bool         // the provider is linked, but did not list them
	unlisted     []model.Path // the nodes behind the provider that have failed in the same way
}

// staleSince says when a path was found changed, and the tree's change number then.
type staleSince struct {
	at     time.Time
	change uint64
}

// markStale marks a subtree to be listed again. removedLists.mu is held.
func (l *removedList) markStale(path model.Path, since staleSince) {
	l.stale[path] = since
	if len(l.stale) > maxStalePaths {
		l.stale = map[model.Path]staleSince{l.point.Path: since}
	}
}

// hasPast reports whether the removal of a context of this kind can leave series behind. Open alerts
// come and go all the time.
func hasPast(kind string) bool { return kind != access.KindOpenAlert && !access.OfIncident(kind) }

// canBeOrphaned reports whether the copy of a series of this kind stays readable without its owner.
// Only the owner stores the labels of a pushed series.
func canBeOrphaned(kind string) bool { return hasPast(kind) && kind != archive.KindReceived }

// removedListsAt returns the lists that may have series at or below a path.
func (h *History) removedListsAt(below model.Path) (found []*removedList) {
	points := []router.MountPoint{{}}
	for _, m := range h.cfg.Links().AllMounts() {
		points = append(points, m.MountPoint)
	}
	all := &h.removed
	all.mu.Lock()
	defer all.mu.Unlock()
	current := make(map[router.MountPoint]*removedList, len(points))
	for _, p := range points {
		if current[p] = all.byMount[p]; current[p] == nil {
			current[p] = &removedList{point: p, listing: make(chan struct{}, 1), stale: map[model.Path]staleSince{}}
			// Like any other listing, the first may come too soon after a removal, and is then repeated.
			current[p].markStale(p.Path, staleSince{time.Now(), h.cfg.Tree.ChangeHead()})
		}
		if p.Path.Contains(below) || below.Contains(p.Path) {
			found = append(found, current[p])
		}
	}
	if all.byMount == nil {
		all.change = h.cfg.Tree.ChangeHead()
	}
	all.byMount = current
	h.noteRemovals()
	return found
}

// noteRemovals marks as stale the paths that were removed, or may have lost a variable.
// removedLists.mu is held.
func (h *History) noteRemovals() {
	const maxChanges = 10_000
	all := &h.removed
	d := h.cfg.Tree.ChangesOf(all.change, maxChanges,
		func(c *tree.Context) bool {
			return hasPast(c.Schema.Kind) && c.Schema.Kind != archive.KindReceived // which never loses its variable
		},
		func(t *tree.Tombstone) bool { return hasPast(t.Kind) })
	now := staleSince{time.Now(), d.Head}
	if d.Through < d.Head || d.Horizon > all.change+1 {
		for _, list := range all.byMount {
			list.stale = map[model.Path]staleSince{list.point.Path: now}
		}
		h.orphans.stale.Store(true)
		d.Contexts, d.Tombstones = nil, nil
	}

	all.change = d.Head
	mark := func(path model.Path) {
		point := router.MountPoint{}
		for p := range all.byMount {
			if p.Link != "" && p.Path.Contains(path) {
				point = p
			}
		}
		if list := all.byMount[point]; list != nil {
			list.markStale(path, now)
		}
	}

	for i := range d.Contexts {
		if c := &d.Contexts[i]; len(c.Route) > 0 && c.Schema.Kind == controller.KindNode { // a node that appears brings its past
			mark(c.Path.Parent())
		} else {
			mark(c.Path)
		}
	}
	for i := range d.Tombstones {
		mark(d.Tombstones[i].Path)
		h.noteOrphaned(&d.Tombstones[i])
	}
}

// markDescribed marks removed contexts as stale after noteFormer has seen them go. A query can find
// them gone from the tree before that, and would cache them without their labels.
func (h *History) markDescribed(removed []tree.Tombstone) {
	if len(removed) == 0 {
		return
	}
	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	own := h.removed.byMount[router.MountPoint{}]
	now := staleSince{time.Now(), h.cfg.Tree.ChangeHead()}
	for i := 0; i < len(removed) && own != nil; i++ {
		if hasPast(removed[i].Kind) {
			own.markStale(removed[i].Path, now)
		}
	}
}

// forgetRemoved drops the cached list of this node's removed series.
func (h *History) forgetRemoved() {
	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	delete(h.removed.byMount, router.MountPoint{})
	h.orphans.stale.Store(true)
}

// stalePaths returns the subtrees that have to be listed again. removedLists.mu is held.
func (l *removedList) stalePaths(now time.Time) []model.Path {
	_, whole := l.stale[l.point.Path]
	switch {
	case now.Before(l.retryAt):
		return nil
	case whole || !now.Before(l.due):
		return []model.Path{l.point.Path}
	}
	paths := slices.SortedFunc(maps.Keys(l.stale), model.Path.Compare)
	outermost := paths[:0]
	for _, path := range paths {
		if n := len(outermost); n == 0 || !outermost[n-1].Contains(path) {
			outermost = append(outermost, path)
		}
	}
	paths = outermost
	for all := l.point.Link != "" || len(paths) > maxOwnListings; all && len(paths) > 1; { // merge them into their common ancestor
		for !paths[0].Contains(paths[len(paths)-1]) {
			paths[0] = paths[0].Parent()
		}
		paths = paths[:len(paths)-1]
	}
	return paths
}

// readRemoved brings a list up to date and returns it. A request from a link waits only briefly for
// another request that is asking a provider, because two nodes that mount each other would deadlock.
func (h *History) readRemoved(ctx context.Context, who access.Principal, l *removedList) (series []Removed, partial bool, err error) {
	waitCtx := ctx
	if who.Link != "" && l.point.Link != "" {
		var cancel context.CancelFunc
		waitCtx, cancel = context.WithTimeout(ctx, listTimeout/4)
		defer cancel()
	}
	select {
	case l.listing <- struct{}{}:
		err = h.relist(ctx, l)
		<-l.listing
	case <-waitCtx.Done():
		partial, err = true, ctx.Err()
	}
	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	if who.Link != "" && l.point.Link == "" { // a consumer relies on a complete answer after settleWithin
		for _, since := range l.stale {
			partial = partial || since.change > h.archive.Settled() && time.Since(since.at) > settleWithin*2/3
		}
	}
	return l.series, partial || l.partial, err
}

// relist lists the stale subtrees again. It returns an error only for this node's own series. A
// provider's failure leaves its list partial.
func (h *History) relist(ctx context.Context, l *removedList) (err error) {
	now := time.Now()
	h.removed.mu.Lock()
	paths, series := l.stalePaths(now), l.series
	h.removed.mu.Unlock()
	if len(paths) == 0 {
		return nil
	}

	var found []Removed
	var unlisted []model.Path
	partial := false
	settled := func(since staleSince) bool { return now.Sub(since.at) > settleWithin }
	if l.point.Link == "" {
		through := h.archive.Settled()
		settled = func(since staleSince) bool { return since.change <= through && since.at.Before(now) }
		// On a large node the first listing can outlast a consumer's request. Finish it for the next one.
		listing, cancel := context.WithTimeout(context.WithoutCancel(ctx), listOwnTimeout)
		defer cancel()
		found, err = h.ownRemoved(listing, paths)
	} else {
		found, partial, unlisted, err = h.askRemoved(ctx, l.point, paths[0])
	}
	if err != nil && (l.point.Link == "" || ctx.Err() != nil) {
		return err
	}
	partial = partial || err != nil
	if len(found) > 0 || len(series) > 0 && !partial {
		series = replaceRemoved(series, found, paths, partial)
	}

	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	whole := paths[0] == l.point.Path
	l.unlisted = append(slices.DeleteFunc(l.unlisted, paths[0].Contains), unlisted...)
	l.series = series
	l.partial = partial || l.partial && !whole
	if l.point.Link != "" && len(series) > maxRemoved {
		l.series, l.partial = series[:maxRemoved], true
	}

	switch l.failed = err != nil && model.KindOf(err) != model.KindUnavailable; {
	case err != nil: // the pause is proportional to the time that the attempt took
		l.due = time.Time{}
		l.retryAt = now.Add(min(listRetryAfter, time.Since(now)*(listRetryAfter/listTimeout)))
		return nil
	case partial && (whole || l.due.Sub(now) > listRetryAfter):
		l.due = now.Add(listRetryAfter)
	case whole && l.point.Link == "":
		l.due = now.Add(relistOwnAfter)
	case whole:
		l.due = now.Add(relistAfter)
	}
	maps.DeleteFunc(l.stale, func(_ model.Path, since staleSince) bool { return settled(since) })
	return nil
}

// replaceRemoved returns a list in which found replaces the old series below some paths. If add is
// set, the old ones at other addresses are kept too. It keeps the latest series of each context at an address.
func replaceRemoved(old, found []Removed, below []model.Path, add bool) []Removed {
	listed := map[model.Path]bool{}
	for _, path := range below {
		listed[path] = !add
	}
	slices.SortStableFunc(found, compareRemoved)
	fresh := len(found)
	for _, r := range old {
		path := r.Context.Path
		for !listed[path] && !path.IsRoot() {
			path = path.Parent()
		}
		if _, isRenewed := slices.BinarySearchFunc(found[:fresh], r.Address(), compareAddress); !listed[path] && !isRenewed {
			found = append(found, r)
		}
	}
	if fresh > 0 {
		slices.SortStableFunc(found, compareRemoved)
	}
	return slices.CompactFunc(found, func(a, b Removed) bool { return a.Address() == b.Address() && a.Context.ID == b.Context.ID })
}

func (h *History) ownRemoved(ctx context.Context, paths []model.Path) (found []Removed, err error) {
	for _, path := range paths {
		ended, err := h.archive.Removed(ctx, path)
		if err != nil {
			return nil, err
		}
		for _, e := range ended {
			if !e.Key.IsCopy() {
				found = appendRemoved(found, e, nil)
			}
		}
	}
	gaps, err := h.removedGaps(ctx, paths)
	if err != nil {
		return nil, err
	}
	found = append(found, gaps...)
	return found, h.describeRemoved(ctx, found)
}

// appendRemoved adds a series, which shares its context with the one before if it can.
func appendRemoved(to []Removed, e archive.Ended, route tree.Route) []Removed {
	r := Removed{Variable: &model.Variable{Name: e.Key.Name, Type: e.Key.Type, Unit: e.Unit}, From: e.From, Until: e.Until}
	if n := len(to); n > 0 {
		r.Context, r.Above = to[n-1].Context, to[n-1].Above
	}
	c := r.Context
	samePlace := c != nil && c.Path == e.Key.Path
	if !samePlace || c.ID != e.Key.Context || c.Schema.Kind != e.Key.Kind {
		r.Context = &tree.Context{ID: e.Key.Context, Path: e.Key.Path, Route: route, Schema: &model.Schema{Kind: e.Key.Kind}}
		r.Above = nil
	}
	return append(to, r)
}

// Removed lists the series of removed variables at and below a path, own and mounted, that a
// principal could see if the variables still existed. They are in the order of their addresses.
// partial is set if a node did not answer, so that some may be absent.
func (h *History) Removed(ctx context.Context, who access.Principal, below model.Path) (found []Removed, partial bool, err error) {
	return h.RemovedWhere(ctx, who, below, func(*Removed) bool { return true })
}

// RemovedWhere is Removed for the series that pass a test. The test is called concurrently.
func (h *History) RemovedWhere(ctx context.Context, who access.Principal, below model.Path, wanted func(*Removed) bool) (found []Removed, partial bool, err error) {
	return h.RemovedAndGaps(ctx, who, below, func(r *Removed) bool { return !r.IsGap() && wanted(r) })
}

// RemovedAndGaps is RemovedWhere with the entries that are gaps. Those may lie outside below, since they
// concern other contexts too.
func (h *History) RemovedAndGaps(ctx context.Context, who access.Principal, below model.Path, wanted func(*Removed) bool) (found []Removed, partial bool, err error) {
	return h.AllRemoved(ctx, who, below, func(r *Removed) bool { return !r.Succeeded && wanted(r) })
}

// AllRemoved is RemovedAndGaps with the series that are Removed.Succeeded, each after the later ones at its address.
func (h *History) AllRemoved(ctx context.Context, who access.Principal, below model.Path, wanted func(*Removed) bool) (found []Removed, partial bool, err error) {
	lists := h.removedListsAt(below)
	parts := make([][]Removed, len(lists)+1)
	partials := make([]bool, len(lists)+1)
	choose := func(i int, all []Removed) {
		var r Removed
		reachesBack := false
		for n, next := range all {
			if !below.Contains(next.Context.Path) && !next.IsGap() {
				continue
			}
			if next.Context != r.Context {
				reachesBack = h.predecessorsOf(next.Context.Path) != nil
			}
			r = next
			isTaken := h.isTaken(&r)
			r.Succeeded = i < len(lists) && h.isSucceeded(all, n, isTaken) // only its owner knows
			if reachesBack && !r.IsGap() && !r.Succeeded {
				r.From = 1 // only the predecessors' owners know when it begins
			}
			if (r.Succeeded || !isTaken) && wanted(&r) && h.maySeeRemoved(who, &r) && !h.isHandedOver(who, r.Context.ID, r.Variable) {
				parts[i] = append(parts[i], r)
			}
		}
	}

	var group errgroup.Group
	group.SetLimit(listedAtOnce)
	for i, list := range lists {
		group.Go(func() (err error) {
			var all []Removed
			all, partials[i], err = h.readRemoved(ctx, who, list)
			choose(i, all)
			return err
		})
	}

	var copies []Removed
	group.Go(func() error {
		orphans, err := h.readOrphans(ctx, who)
		copies = orphans.series
		choose(len(lists), orphans.series)
		partials[len(lists)] = slices.ContainsFunc(orphans.unasked, func(p model.Path) bool { return p.Contains(below) || below.Contains(p) })
		return err
	})
	if err := group.Wait(); err != nil {
		return nil, false, err
	}

	// Of several series at one address, keep the first, which is the one that resolver.find returns.
	found = withoutCopiedLosses(slices.Concat(parts...), copies)
	var last model.Address
	slices.SortStableFunc(found, func(a, b Removed) int { return compareAddress(a, b.Address()) })
	found = slices.DeleteFunc(found, func(r Removed) bool {
		isRepeated := r.Address() == last && !r.Succeeded
		last = r.Address()
		return isRepeated
	})
	return found, slices.Contains(partials, true), nil
}

// Unlisted returns the paths of the nodes, at any tier below, that are linked but have just failed to
// list their removed series.
func (h *History) Unlisted() []model.Path { return h.unlisted(false) }

// unlisted implements Unlisted. If includePending is set, it adds the providers that have yet to answer.
func (h *History) unlisted(includePending bool) (mounts []model.Path) {
	h.removed.mu.Lock()
	defer h.removed.mu.Unlock()
	for point, list := range h.removed.byMount {
		truncated := len(list.series) == maxRemoved
		awaited := includePending && len(list.listing) > 0
		incomplete := point.Link != "" && (truncated || awaited)
		if list.failed || incomplete {
			mounts = append(mounts, point.Path)
		} else {
			mounts = append(mounts, list.unlisted...)
		}
	}
	return mounts
}

// seesRemoved reports whether a principal may see a removed series, by the rights on its former path.
// It returns false if a variable exists at that address now.
func (h *History) seesRemoved(who access.Principal, r *Removed) bool {
	return !h.isTaken(r) && h.maySeeRemoved(who, r)
}

func (h *History) isTaken(r *Removed) bool {
	c, exists := h.cfg.Tree.Lookup(r.Context.Path)
	return exists && c.Schema.VariableIndex(r.Variable.Name) >= 0
}

func (h *History) maySeeRemoved(who access.Principal, r *Removed) bool {
	contextEntity := access.Entity{Path: r.Context.Path, Kind: r.Context.Schema.Kind}
	return h.cfg.Router.Decide(who, contextEntity, model.RightView, false).Allowed &&
		h.cfg.Router.Decide(who, entity(r.Context, r.Variable.Name), model.RightView, false).Allowed
}
