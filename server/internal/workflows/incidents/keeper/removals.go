package keeper

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/workflows/incidents/index"
	"banyan/tree"
)

// removals finds the contexts that were removed from the paths which incidents quote. The tree drops
// its tombstones when there are very many, as in the move of a large site, so removals also records
// which contexts were at those paths.
type removals struct {
	cursor  tree.Cursor
	quoted  map[model.Path]model.ContextID // zero for a path without a context
	watched *index.Snapshot                // the snapshot that quoted was built from
}

// next returns the removals since r's position, whether a moving tenant has arrived, and the state to
// use once that has been applied.
func (r removals) next(t *tree.Tree) (tombstones []tree.Tombstone, tenantMoves bool, after removals) {
	delta, missed := r.cursor.Next(t, func(c *tree.Context) bool { return c.Schema.Kind == isolation.Kind }, nil)
	tenantMoves = slices.ContainsFunc(delta.Contexts, func(c tree.Context) bool { return isolation.IsMoving(t, c.Path) })
	tombstones = delta.Tombstones
	if missed {
		for path, id := range r.quoted {
			if c, _ := t.Lookup(path); !id.IsZero() && c.ID != id {
				tombstones = append(tombstones, tree.Tombstone{ID: id, Path: path})
			}
		}
	}
	if missed || len(tombstones) > 0 {
		r.quoted = nil
	}
	return tombstones, tenantMoves, r
}

// watchQuotes notes the contexts that incidents quote, and those that stand for their sites.
func (r *removals) watchQuotes(t *tree.Tree, incidents *index.Snapshot) {
	if r.quoted != nil && r.watched == incidents {
		return
	}
	r.watched = incidents

	watch := func(quotes ...subjects.Quote) {
		for _, q := range quotes {
			q.Mapped(func(path model.Path) model.Path {
				r.watch(t, path)
				return path
			})
		}
	}

	for _, in := range incidents.Own {
		watch(in.About.Quotes...)
		for _, e := range in.Entries {
			if e.Alert == nil {
				_, about, _ := aboutEntry(t, in, e) // one that cannot be read quotes nothing
				watch(about.Quotes...)
				continue
			}
			watch(e.Alert.Quote)
			if node, err := e.Alert.Site.Join(controller.SystemPath); err == nil {
				r.watch(t, node)
			}
		}
	}
}

// watch notes the contexts at and above a path.
func (r *removals) watch(t *tree.Tree, path model.Path) {
	if r.quoted == nil {
		r.quoted = map[model.Path]model.ContextID{}
	}
	for ; !path.IsRoot(); path = path.Parent() {
		if _, known := r.quoted[path]; known {
			return
		}
		c, _ := t.Lookup(path)
		r.quoted[path] = c.ID
	}
}
