package withdrawal

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// view is a compiled version of an export.
type view struct {
	root model.Path
	*access.Selection
	patterns   []model.Pattern
	hidesNames bool
	replaced   bool // it has ceased to be current at some time
}

// has reports whether the view would show an entry if it were at a path.
func (v view) has(path model.Path, e *Entry) bool {
	switch {
	case !v.root.Contains(path):
		return false
	case e.Kind == "":
		return v.Omits(path, "") != access.OmittedPath
	}
	return v.Selects(path, e.Kind) && (e.Name == "" || !v.HidesEntity(e.Kind, e.Sort, e.Name, false))
}

func anyHas(views []view, path model.Path, e *Entry) bool {
	return slices.ContainsFunc(views, func(v view) bool { return v.has(path, e) })
}

// granted is what a link's consumer has, and has had.
type granted struct {
	self    model.NodeID
	now     []view // all exports of the link
	ever    []view // all versions of the export that the consumer asks about
	changed bool   // one of those is not current

	purged     bool   // the link has had a purge
	sincePurge []view // all versions of all its exports that were current at the last purge, or later
}

// decide judges an entry whose path is relative to the export's root. If the entry may have come from
// a mount and is not in the tree, missing is its path on this node. Otherwise that is the root.
func (g *granted) decide(t *tree.Tree, e Entry) (_ Verdict, missing model.Path) {
	livesAt := t.ByID(e.Context)
	isShown := func(path model.Path) bool {
		c, there := t.Lookup(path)
		return there && anyHas(g.now, path, &e) && hasName(c.Schema, &e)
	}
	isGranted := func(path model.Path) bool { return anyHas(g.now, path, &e) }
	wasGrantedSincePurge := func(path model.Path) bool { return anyHas(g.sincePurge, path, &e) }

	paths := g.pathsOf(&e, livesAt)
	if len(paths) == 1 {
		missing = paths[0]
	}
	isForeign := !e.Context.IsZero() && e.Context.Node != g.self && len(livesAt) == 0

	switch {
	case slices.ContainsFunc(livesAt, isShown): // it was moved, or is about to arrive
		return Verdict{State: Covered}, model.Root

	case isForeign && slices.ContainsFunc(paths, inOwnPlace): // it came from the node that this one replaced
		return Verdict{State: Unchanged}, model.Root

	case len(paths) == 0 && g.purgesForgotten(&e):
		return Verdict{Purged, 1}, model.Root

	case len(paths) == 0: // it was never granted, as far as this node knows
		return Verdict{State: Unchanged}, model.Root

	case slices.ContainsFunc(paths, isGranted):
		if slices.ContainsFunc(paths, func(path model.Path) bool { return g.mayCallCovered(path, &e) }) {
			return Verdict{State: Covered}, missing
		}
		return Verdict{State: Unchanged}, missing

	case g.purged && !slices.ContainsFunc(paths, wasGrantedSincePurge):
		return Verdict{Purged, 1}, model.Root

	default:
		return Verdict{Withheld, 1}, missing
	}
}

// pathsOf returns where an entry may have been when it was granted. If the root has changed, it can
// stand for several paths. A context that still exists says for which.
func (g *granted) pathsOf(e *Entry, livesAt []model.Path) (paths []model.Path) {
	for _, v := range g.ever {
		if path, err := v.root.Join(e.Path); err == nil && !slices.Contains(paths, path) && v.has(path, e) {
			paths = append(paths, path)
		}
	}
	if i := slices.IndexFunc(paths, func(path model.Path) bool { return slices.Contains(livesAt, path) }); i >= 0 {
		return paths[i : i+1]
	}
	return paths
}

// mayCallCovered reports whether an entry is granted, and saying so reveals nothing. Where an export
// hides names, a consumer could otherwise test its guesses of them.
func (g *granted) mayCallCovered(path model.Path, e *Entry) bool {
	if !anyHas(g.now, path, e) {
		return false
	}
	if e.Name == "" || !slices.ContainsFunc(g.now, func(v view) bool { return v.hidesNames }) {
		return true
	}

	// While it was withdrawn, the consumer was told that it had been granted.
	grantedOnce := slices.ContainsFunc(g.ever, func(v view) bool { return v.replaced && v.has(path, e) })
	exportWasGone := len(g.ever) == 1
	leftOutOnce := slices.ContainsFunc(g.ever, func(v view) bool { return !v.has(path, e) })
	return grantedOnce && (exportWasGone || leftOutOnce)
}

// purgesForgotten reports whether a purge takes an entry that this node withdrew on an earlier link,
// or before a restore. Only the consumer remembers that. The name does not count, as in mayCallCovered.
func (g *granted) purgesForgotten(e *Entry) bool {
	whole := Entry{Kind: e.Kind}
	isKept := func(v view) bool {
		path, err := v.root.Join(e.Path)
		return err != nil || v.has(path, &whole)
	}
	return g.purged && e.Withheld == 1 && !slices.ContainsFunc(g.sincePurge, isKept)
}

// inOwnPlace reports whether a path lies where no node can mount another.
func inOwnPlace(path model.Path) bool {
	return slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(path) })
}
