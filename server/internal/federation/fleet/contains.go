package fleet

import (
	"banyan/model"
	"banyan/tree"
)

// managedRoots returns the paths of the sites that an assignment selects, and that accept it.
func (f *Fleet) managedRoots(stored *tree.Context) (roots []model.Path) {
	a, err := f.parseStored(stored)
	if err != nil {
		return nil
	}
	for _, s := range f.sitesOf(a) {
		if f.isManaged(a, s) {
			roots = append(roots, s.root)
		}
	}
	return roots
}

// Containing returns this node's first enabled assignment that contains a site's context, and would
// therefore recreate it. It parses the assignments itself, since the reconciler may be a pass behind.
func (f *Fleet) Containing(c *tree.Context) (tree.Context, bool) {
	for _, stored := range assignmentsIn(f.cfg.Tree) {
		a, err := f.parseStored(&stored)
		if err != nil || !a.enabled {
			continue
		}
		for _, s := range f.sitesOf(a) {
			if s.Node == c.ID.Node && f.containsAt(a, s, c) {
				return stored, true
			}
		}
	}
	return tree.Context{}, false
}

// containsAt reports whether an assignment contains c at a site. It compares IDs rather than paths,
// because a site may be mounted twice.
func (f *Fleet) containsAt(a *assignment, s *site, c *tree.Context) bool {
	if !f.isManaged(a, s) {
		return false
	}
	for path := range a.paths {
		here, _ := s.root.Join(path) // too long a path gives the root, which is no context
		if _, same := f.lookupID(here, c.ID); same {
			return true
		}
	}
	return false
}
