package fleet

import (
	"crypto/sha256"
	"slices"

	"banyan/access"
	"banyan/internal/batchid"
	"banyan/model"
	"banyan/tree"
)

// Enforced returns the paths in this node's tree that an assignment enforces, each mapped to the
// path of that assignment.
func (f *Fleet) Enforced() map[model.Path]model.Path {
	enforced := map[model.Path]model.Path{}
	for _, stored := range assignmentsIn(f.cfg.Tree) {
		a, err := newAssignment(f.cfg.Tree, f.cfg.Router.Decider(), stored.Path, stored.SettingNamed, "")
		if err != nil || !a.enabled || !a.enforce {
			continue
		}
		for _, s := range f.sitesOf(a) {
			if !f.variable(a.author.Principal, &s.system, variableManaged).Value.Bool() {
				continue
			}
			for path := range a.paths {
				if here, err := s.root.Join(path); err == nil {
					enforced[here] = stored.Path
				}
			}
		}
	}
	return enforced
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
	a, err := newAssignment(f.cfg.Tree, f.cfg.Router.Decider(), present.Path, present.SettingNamed, "")
	if err != nil {
		return nil, batch, author
	}
	a.id = present.ID

	next := &assignment{}
	if after != nil {
		if next, err = newAssignment(f.cfg.Tree, f.cfg.Router.Decider(), after.Path, after.SettingNamed, ""); err != nil {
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
