package fleet

import (
	"context"
	"fmt"
	"maps"
	"slices"

	"banyan/internal/settingsfile"
	"banyan/model"
	"banyan/server/internal/federation/fleet/packed"
	"banyan/store"
	"banyan/tree"
)

// namedSpace holds, for each assignment and site, what the assignment has set in contexts that it did
// not create. If a record is lost, a setting that a later version drops keeps its value.
const namedSpace = "fleet-named"

// ownership says which of the settings that an assignment omits it resets at one site. It is
// immutable, and its zero value resets none.
type ownership struct {
	created creations
	earlier settingsfile.Names   // what the versions that the site has received have set
	others  []settingsfile.Names // what other assignments set there
}

// leaves returns the function for settingsfile.Options.Leave. contexts are those of the site.
func (o *ownership) leaves(a *assignment, contexts map[model.Path]tree.Context) func(model.Path, string) bool {
	return func(path model.Path, name string) bool {
		switch {
		case a.resetOmitted:
			return false
		case slices.ContainsFunc(o.others, func(other settingsfile.Names) bool { return other.Has(path, name) }):
			return true
		}
		return !o.hasCreated(path, contexts[path].ID) && !o.earlier.Has(path, name)
	}
}

func (o *ownership) hasCreated(path model.Path, id model.ContextID) bool {
	created, is := o.created[path]
	return is && created == id
}

// ownershipAt returns the ownership that the reconciler's latest pass has used.
func (f *Fleet) ownershipAt(t target) ownership {
	f.mu.Lock()
	defer f.mu.Unlock()
	for _, o := range f.reports[t.assignment] {
		if o.site.Node == t.node {
			return o.plan.ownership
		}
	}
	return ownership{}
}

func (r *reconciler) ownershipOf(t target, others []*assignment) ownership {
	o := ownership{created: maps.Clone(r.created[t.key()]), earlier: r.named[t.key()]}
	for _, other := range others {
		o.others = append(o.others, r.named[target{other.id, t.node}.key()])
		if other.enabled {
			o.others = append(o.others, other.named)
		}
	}
	return o
}

func (r *reconciler) loadNamed(ctx context.Context) error {
	r.named = map[string]settingsfile.Names{}
	r.ownershipChanges = map[model.NodeID]int{}
	return r.cfg.Store.Records(ctx, namedSpace, "", func(key string, value []byte) error {
		var names settingsfile.Names
		if packed.Decode(value, &names) == nil {
			r.named[key] = names
		}
		return nil
	})
}

// noteNamed replaces the record of what an assignment has set at a site.
func (r *reconciler) noteNamed(t target, names settingsfile.Names) {
	if maps.EqualFunc(r.named[t.key()], names, slices.Equal) {
		return
	}
	r.ownershipChanges[t.node]++
	if len(names) == 0 {
		r.forgetNamed(t.key())
		return
	}
	r.named[t.key()] = names
	r.unsaved = append(r.unsaved, store.PutRecord{Space: namedSpace, Key: t.key(), Value: packed.Encode(names)})
}

func (r *reconciler) forgetNamed(key string) {
	delete(r.named, key)
	r.unsaved = append(r.unsaved, store.DeleteRecord{Space: namedSpace, Key: key})
}

// namedInOthers returns what an assignment names in the contexts of a site that it did not create.
func (a *assignment) namedInOthers(o *ownership, contexts map[model.Path]tree.Context) settingsfile.Names {
	names := settingsfile.Names{}
	for path, c := range contexts {
		if len(a.named[path]) > 0 && !o.hasCreated(path, c.ID) {
			names[path] = a.named[path]
		}
	}
	return names
}

// claims tracks which assignments share contexts at which sites, during one pass.
type claims struct {
	byPath  map[model.Path][]*assignment // all that could be loaded
	matched map[target]bool
	granted map[claim][]*assignment
}

// claim is a context at a site.
type claim struct {
	node model.NodeID
	path model.Path
}

func newClaims() *claims {
	return &claims{byPath: map[model.Path][]*assignment{}, matched: map[target]bool{}, granted: map[claim][]*assignment{}}
}

// add makes an assignment known, before any is granted its settings.
func (c *claims) add(a *assignment, sites []*site) {
	for path := range a.named {
		c.byPath[path] = append(c.byPath[path], a)
	}
	for _, s := range sites {
		c.matched[target{a.id, s.Node}] = true
	}
}

// others returns the assignments that share a context with a at a site, in the order of their paths.
func (c *claims) others(a *assignment, node model.NodeID) (found []*assignment) {
	for path := range a.named {
		for _, other := range c.byPath[path] {
			if other.id != a.id && c.matched[target{other.id, node}] && !slices.Contains(found, other) {
				found = append(found, other)
			}
		}
	}
	slices.SortFunc(found, func(x, y *assignment) int { return x.path.Compare(y.path) })
	return found
}

// grant gives an assignment its settings at a site, or none of them. Of two assignments that set the
// same one, the first to ask wins, or they would undo each other forever.
func (c *claims) grant(a *assignment, node model.NodeID) error {
	own := a.files[len(a.files)-1]
	if own.shared || !a.enabled {
		return nil
	}
	for _, path := range own.paths {
		for _, other := range c.granted[claim{node, path}] {
			if shared, conflicts := a.sharedWith(other, path); conflicts {
				return fmt.Errorf("%s is also set by %s", shared, other.path)
			}
		}
	}
	for _, path := range own.paths {
		c.granted[claim{node, path}] = append(c.granted[claim{node, path}], a)
	}
	return nil
}

// sharedWith returns what two assignments both set in a context that both contain.
func (a *assignment) sharedWith(other *assignment, path model.Path) (shared string, conflicts bool) {
	switch {
	case a.id == other.id:
		return "", false
	case a.resetOmitted || other.resetOmitted:
		return path.String(), true
	}
	for _, name := range a.named[path] {
		if other.named.Has(path, name) {
			return path.String() + ":" + name, true
		}
	}
	return "", false
}
