package settingsfile

import (
	"slices"

	"banyan/model"
)

// prune removes the contexts that a file could define but this one does not, unless a descendant
// stays.
func (p *planner) prune() {
	stays := map[model.Path]bool{} // contexts that stay, and their ancestors
	removes := false
	for _, path := range slices.Backward(p.state.paths()) {
		c := p.state.Contexts[path]
		switch {
		case p.removing[path], c.Found:
		case p.byPath[path] == nil && !stays[path] && p.prunable(c):
			p.remove(c)
			removes = true
		default:
			for at := path; !at.IsRoot() && !stays[at]; at = at.Parent() {
				stays[at] = true
			}
		}
	}

	if !removes {
		return
	}
	for _, at := range p.footers {
		p.problems.add(at, "remove the line, or move it up if it is a row", "this line looks like a footer, and --prune would remove its context if it is none")
	}
	for _, list := range p.emptyLists {
		p.plan.EmptyLists = append(p.plan.EmptyLists, list.value)
		if !p.options.AllowEmptyLists {
			p.problems.add(list.at, "check the list; if it is meant to be empty, add --require-rows=false",
				"%s has no rows, so --prune would remove all that it once listed", list.value)
		}
	}
}

// replaced reports whether a context will be removed and recreated with another kind. That requires
// Prune, and that none of its descendants stays.
func (p *planner) replaced(w *desiredContext, existing *Context) bool {
	if existing == nil || !p.options.Prune {
		return false
	}
	if !w.kind.given || !p.prunable(existing) {
		return false
	}
	name, _, ok := p.expand(w.kind.value, w.kind.at, w.instance)
	if !ok || name == existing.Kind.Name {
		return false
	}
	for path, c := range p.state.Contexts {
		descendant := path != w.path && w.path.Contains(path)
		if !descendant || c.Found {
			continue
		}
		if p.byPath[path] != nil || !p.prunable(c) {
			return false
		}
	}
	return true
}

// prunable reports whether a context is one that a file can define and users can remove.
func (p *planner) prunable(c *Context) bool {
	return !c.Fixed && p.Scope.Contains(c.Path) && p.state.omitReason(c, p.Scope, p.owner) == ""
}

func (p *planner) remove(c *Context) {
	p.removing[c.Path] = true
	e := &Edit{Op: Remove, Path: c.Path, Kind: c.Kind.Name, Expected: c.Revision, Owner: c.Owner, compared: c}
	e.changes = append(e.changes, difference{name: "kind", before: scalarText(c.Kind.Name, false)})
	if c.Label != "" {
		e.changes = append(e.changes, difference{name: "label", before: scalarText(c.Label, false)})
	}
	p.edits = append(p.edits, e)
}
