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

// covers reports whether the view would show an entry if it were at a path.
func (v view) covers(path model.Path, e *Entry) bool {
	switch {
	case !v.root.Contains(path):
		return false
	case e.Kind == "":
		return v.Omits(path, "") != access.OmittedPath
	}
	return v.Selects(path, e.Kind) && (e.Name == "" || !v.HidesEntity(e.Kind, e.Sort, e.Name, false))
}

func anyCovers(views []view, path model.Path, e *Entry) bool {
	return slices.ContainsFunc(views, func(v view) bool { return v.covers(path, e) })
}

// grantHistory is what a link's consumer is granted now, and was granted before.
type grantHistory struct {
	self     model.NodeID
	current  []view // the current exports of the link
	versions []view // all versions of the export that the consumer asks about
	changed  bool   // one of those versions is no longer current

	purged     bool   // the link has had a purge
	sincePurge []view // all versions of all its exports that were current at the last purge, or later
}

// decide returns the verdict for an entry whose path is relative to the export's root. If the entry
// may have come from a mount and is not in the tree, missing is its path on this node. Otherwise
// missing is the root.
func (g *grantHistory) decide(t *tree.Tree, e Entry) (_ Verdict, missing model.Path) {
	currentPaths := t.ByID(e.Context)
	isShown := func(path model.Path) bool {
		c, exists := t.Lookup(path)
		return exists && anyCovers(g.current, path, &e) && hasName(c.Schema, &e)
	}
	isGranted := func(path model.Path) bool { return anyCovers(g.current, path, &e) }
	wasGrantedSincePurge := func(path model.Path) bool { return anyCovers(g.sincePurge, path, &e) }

	paths := g.pathsOf(&e, currentPaths)
	if len(paths) == 1 {
		missing = paths[0]
	}
	isForeign := !e.Context.IsZero() && e.Context.Node != g.self && len(currentPaths) == 0

	switch {
	case slices.ContainsFunc(currentPaths, isShown): // it was moved, or is about to arrive
		return Verdict{State: Covered}, model.Root

	case isForeign && slices.ContainsFunc(paths, inOwnPlace): // it came from the node that this one replaced
		return Verdict{State: Unchanged}, model.Root

	case len(paths) == 0 && g.purgesForgotten(&e):
		return Verdict{Purged, 1}, model.Root

	case len(paths) == 0: // it was never granted, as far as this node knows
		return Verdict{State: Unchanged}, model.Root

	case slices.ContainsFunc(paths, isGranted):
		if slices.ContainsFunc(paths, func(path model.Path) bool { return g.mayReportCovered(path, &e) }) {
			return Verdict{State: Covered}, missing
		}
		return Verdict{State: Unchanged}, missing

	case g.purged && !slices.ContainsFunc(paths, wasGrantedSincePurge):
		return Verdict{Purged, 1}, model.Root

	default:
		return Verdict{Withheld, 1}, missing
	}
}

// pathsOf returns where an entry may have been when it was granted. If the export's root has
// changed, there can be several paths. If the context still exists at one, only that one is returned.
func (g *grantHistory) pathsOf(e *Entry, currentPaths []model.Path) (paths []model.Path) {
	for _, v := range g.versions {
		if path, err := v.root.Join(e.Path); err == nil && !slices.Contains(paths, path) && v.covers(path, e) {
			paths = append(paths, path)
		}
	}
	if i := slices.IndexFunc(paths, func(path model.Path) bool { return slices.Contains(currentPaths, path) }); i >= 0 {
		return paths[i : i+1]
	}
	return paths
}

// mayReportCovered reports whether an entry is granted, and saying so reveals nothing. Where an
// export hides names, a consumer could otherwise test its guesses of them.
func (g *grantHistory) mayReportCovered(path model.Path, e *Entry) bool {
	if !anyCovers(g.current, path, e) {
		return false
	}
	if e.Name == "" || !slices.ContainsFunc(g.current, func(v view) bool { return v.hidesNames }) {
		return true
	}

	// While it was withdrawn, the consumer was told that it had been granted.
	grantedOnce := slices.ContainsFunc(g.versions, func(v view) bool { return v.replaced && v.covers(path, e) })
	exportWasGone := len(g.versions) == 1
	leftOutOnce := slices.ContainsFunc(g.versions, func(v view) bool { return !v.covers(path, e) })
	return grantedOnce && (exportWasGone || leftOutOnce)
}

// purgesForgotten reports whether a purge includes an entry that this node withdrew on an earlier
// link, or before a restore. Only the consumer remembers that withdrawal. The entry's name is
// ignored, for the reason given at mayReportCovered.
func (g *grantHistory) purgesForgotten(e *Entry) bool {
	whole := Entry{Kind: e.Kind}
	isKept := func(v view) bool {
		path, err := v.root.Join(e.Path)
		return err != nil || v.covers(path, &whole)
	}
	return g.purged && e.Withheld == 1 && !slices.ContainsFunc(g.sincePurge, isKept)
}

// inOwnPlace reports whether a path lies where no node can mount another.
func inOwnPlace(path model.Path) bool {
	return slices.ContainsFunc(controller.OwnPlaces, func(place controller.OwnPlace) bool { return place.Path.Contains(path) })
}
