package history

import (
	"iter"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// CopyHealth says how far a history-copy can be relied on, from best to worst.
type CopyHealth uint8

// The health of a copy. A copy that only lacks data from a node that is down counts as current.
const (
	CopyCurrent CopyHealth = iota
	CopyBehind
	CopyLimited
	CopyFailing
)

// Copy is the current state of a history-copy.
type Copy struct {
	Path   model.Path
	Health CopyHealth
	selection
}

// Copies are in the order of their names.
type Copies []Copy

// Copies returns this node's history-copies for which wanted returns true.
func (h *History) Copies(wanted func(*tree.Context) bool) (all Copies) {
	for _, c := range h.jobContexts() {
		selected, err := selectionOf(c.SettingNamed)
		if err != nil || c.Schema.Kind != kindCopy || !wanted(&c) {
			continue
		}

		for _, rule := range *h.copies.Load() {
			if rule.id == c.ID {
				selected.rights = rule.rights
			}
		}

		health := CopyCurrent
		switch state := h.cfg.Variable(c.Path, "state").Text(); {
		case state == stateFailing:
			health = CopyFailing
		case h.cfg.Variable(c.Path, "left_out").Int64() > 0:
			health = CopyLimited
		case state == "", state == stateCatchingUp:
			health = CopyBehind
		}
		all = append(all, Copy{c.Path, health, selected})
	}
	slices.SortFunc(all, func(a, b Copy) int { return a.Path.Compare(b.Path) })
	return all
}

// Of yields the history-copies that cover the variables of a context, and nil for a variable that none
// covers. It does not call the tree.
func (all Copies) Of(c *tree.Context) iter.Seq[*Copy] {
	return func(yield func(*Copy) bool) {
		first := slices.IndexFunc(all, func(covering Copy) bool {
			selected := slices.ContainsFunc(covering.paths, func(p model.Pattern) bool { return p.Matches(c.Path) })
			return selected && covering.rights.Allows(access.Entity{Path: c.Path})
		})
		switch {
		case first < 0:
			yield(nil)
			return
		case slices.Contains(all[first].variables, "*"):
			yield(&all[first])
			return
		}

		for i := range c.Schema.Variables {
			address := model.Address{Path: c.Path, Name: c.Schema.Variables[i].Name}
			var covering *Copy
			if at := slices.IndexFunc(all, func(c Copy) bool { return c.matches(address, "") }); at >= 0 {
				covering = &all[at]
			}
			if !yield(covering) {
				return
			}
		}
	}
}
