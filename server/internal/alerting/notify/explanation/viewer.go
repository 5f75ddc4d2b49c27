package explanation

import (
	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// Viewer is the caller, with this node's tree and rules.
type Viewer struct {
	Tree    *tree.Tree
	Decider *access.Decider
	Who     access.Principal
}

// sees reports whether the caller may view a context, or could if it existed. The root stands for
// a context that has no path here.
func (v Viewer) sees(path model.Path) bool {
	entity := access.Entity{Path: path}
	if c, there := v.Tree.Lookup(path); there {
		entity.Kind = c.Schema.Kind
	}
	return !path.IsRoot() && v.Decider.Decide(access.Question{Principal: v.Who, Entity: entity, Need: model.RightView}).Allowed
}

// pathOf returns a visible path of a context, which may have been removed; or the root.
func (v Viewer) pathOf(id model.ContextID) model.Path {
	paths := v.Tree.ByID(id)
	if tombstone, removed := v.Tree.Removed(id); removed {
		paths = append(paths, tombstone.Path)
	}
	for _, path := range paths {
		if v.sees(path) {
			return path
		}
	}
	return model.Root
}

var everything, _ = model.ParsePattern("/**")

func (v Viewer) seesAll() bool { return v.Decider.Covers(v.Who, everything, model.RightView) }
