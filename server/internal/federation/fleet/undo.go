package fleet

import (
	"crypto/sha256"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/tree"
)

// Enforcers returns a function that finds an assignment which would revert a change to a context of this
// node's tree. names are as in settingsfile.Names, and nil stands for the whole context.
func (f *Fleet) Enforcers() func(path model.Path, names []string) (assignment model.Path, found bool) {
	type enforcer struct {
		assignment model.Path
		whole      bool
		names      []string
	}
	enforcers := map[model.Path][]enforcer{}
	for _, stored := range assignmentsIn(f.cfg.Tree) {
		a, err := f.parseStored(&stored)
		if err != nil || !a.enabled || !a.enforce {
			continue
		}
		for _, s := range f.sitesOf(a) {
			if !f.isManaged(a, s) {
				continue
			}
			owns := f.ownershipAt(target{a.id, s.Node})
			for path := range a.paths {
				here, _ := s.root.Join(path) // too long a path gives the root, which is no context
				c, _ := f.cfg.Tree.Lookup(here)
				names, inFile := a.named[path]
				enforcers[here] = append(enforcers[here], enforcer{a.path, a.resetOmitted || !inFile || owns.hasCreated(path, c.ID), names})
			}
		}
	}

	return func(path model.Path, names []string) (model.Path, bool) {
		for _, e := range enforcers[path] {
			if e.whole || names == nil || slices.ContainsFunc(names, func(name string) bool { return slices.Contains(e.names, name) }) {
				return e.assignment, true
			}
		}
		return model.Root, false
	}
}

// batch returns the batch ID that all requests for an assignment's version share, at all sites, so
// that one undo can revert them.
func (a *assignment) batch() batchid.Batch {
	sum := sha256.Sum256([]byte(a.id.String() + a.version))
	batch, _ := batchid.Of(batchid.Mark([16]byte(sum[:16]), batchid.Assignment))
	return batch
}

// LeftBehind returns the paths that an assignment contains now and would not contain after a
// change. after is nil for a removal. batch and author identify the requests of the current version.
func (f *Fleet) LeftBehind(present, after *tree.Context) (paths []string, batch batchid.Batch, author access.Principal) {
	a, err := f.parseStored(present)
	if err != nil {
		return nil, batch, author
	}

	next := &assignment{}
	if after != nil {
		if next, err = f.parseStored(after); err != nil {
			return nil, batch, author // the change will be refused
		}
	}
	for path := range a.paths {
		if !next.paths[path] {
			paths = append(paths, path.String())
		}
	}
	slices.Sort(paths)
	return paths, a.batch(), a.author.Principal
}
