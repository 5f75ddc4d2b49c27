package subscription

import (
	"maps"
	"math"

	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// Varying is a Selection that depends on more than path and kind. For example, a maintenance window
// is hidden once it covers a hidden device. Its answer for a context may change only when that
// context does.
type Varying interface {
	Selection
	// Varies reports whether the settings of contexts of this kind matter.
	Varies(kind string) bool
}

// Outlining is a Selection that shows only the path and kind of some contexts that it selects.
type Outlining interface {
	Selection
	// Outlines reports whether only the path and kind of a context are shown.
	Outlines(path model.Path, kind string) bool
	// Partial reports whether a context is to be marked with proto.PartialExtra.
	Partial(path model.Path, kind string) bool
}

// contextAt is a context at one of its paths.
type contextAt struct {
	id   model.ContextID
	path model.Path
}

func (v *View) varies(kind string) bool {
	s, ok := v.selection.(Varying)
	return ok && s.Varies(kind)
}

func (v *View) outlines(c *tree.Context) bool {
	s, ok := v.selection.(Outlining)
	return ok && s.Outlines(c.Path, c.Schema.Kind)
}

// partial reports whether this selection, or one on the context's way here, marks it as partial.
func (v *View) partial(c *tree.Context) bool {
	s, ok := v.selection.(Outlining)
	return ok && (s.Partial(c.Path, c.Schema.Kind) || proto.IsPartial(c.Extra))
}

// remember records that followers may have received a context of a varying kind. After it is changed
// or removed, the selection cannot determine that. The caller holds View.mu for writing.
func (v *View) remember(c *tree.Context) {
	if !v.varies(c.Schema.Kind) {
		return
	}
	if len(v.everShown) >= v.pruneAt {
		maps.DeleteFunc(v.everShown, func(p contextAt, _ bool) bool {
			exists := len(v.tree.ByID(p.id)) > 0
			_, buried := v.tree.Removed(p.id)
			return !exists && !buried
		})
		v.pruneAt = 2*len(v.everShown) + 1024
	}
	v.everShown[contextAt{c.ID, c.Path}] = true
}

// Resumes reports whether the view can send all that changed after a change number. It cannot if
// an earlier view may have shown something that is now hidden or removed; a comparison finds that.
func (v *View) Resumes(after uint64) bool {
	v.refresh()
	v.mu.RLock()
	defer v.mu.RUnlock()
	if after == 0 || after >= v.firstSeen {
		return true
	}
	d := v.tree.ChangesOf(after, math.MaxInt32,
		func(c *tree.Context) bool {
			return v.varies(c.Schema.Kind) && v.Root.Contains(c.Path) && !v.everShown[contextAt{c.ID, c.Path}]
		},
		func(stone *tree.Tombstone) bool {
			mayVary := stone.Kind == "" || v.varies(stone.Kind)
			return mayVary && v.Root.Contains(stone.Path) && !v.selected(stone)
		})
	return len(d.Contexts)+len(d.Tombstones) == 0
}

// changesSince returns the changes that concern followers. A context that has become hidden is
// among the tombstones, as withdrawn. The caller holds View.mu.
func (v *View) changesSince(after uint64, limit int) tree.Delta {
	var hidden []tree.Tombstone
	d := v.tree.ChangesOf(after, limit, func(c *tree.Context) bool {
		shown := v.shows(c)
		if !shown && v.everShown[contextAt{c.ID, c.Path}] {
			hidden = append(hidden, tree.Tombstone{ID: c.ID, Path: c.Path, Change: c.Change, Withdrawn: true})
		}
		return shown
	}, v.showed)
	for i := range hidden {
		if hidden[i].Change <= d.Through {
			d.Tombstones = append(d.Tombstones, hidden[i])
		}
	}
	return d
}
