package router

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/subjects"
)

// mayName reports whether an address may be shown to a principal: they can see its target, or could
// if it existed.
func (r *Router) mayName(who access.Principal, to model.Address) bool {
	c, there := r.tree.Lookup(to.Path)
	if !there {
		return (to.Name == "" || who.Link == "") && r.Decide(who, access.Entity{Path: to.Path}, model.RightView, false).Allowed
	}
	e, name := Entry{}, ""
	if to.Name != "" && who.Link != "" { // single entries are hidden only from other nodes
		var known bool
		if e, known = Settable(c.Schema, to.Name); !known {
			e = Entry{sort: model.EntryFunction}
			known = c.Schema.FunctionIndex(to.Name) >= 0
		}
		name = to.Name
		if !known {
			return false
		}
	}
	return r.Decide(who, e.Entity(&c, name), model.RightView, false).Allowed
}

// Shown hides the references in a value whose targets the principal may not see. They would reveal
// that the targets exist.
func (r *Router) Shown(who access.Principal, v model.Value) model.Value {
	return mapRefs(v, func(to model.Address) (model.Address, bool) { return to, r.mayName(who, to) })
}

// ShownAt is Shown for the value of a setting or a variable. It also masks the records of alerts and incidents, and
// what looks like a secret in a setting.
func (r *Router) ShownAt(who access.Principal, at model.Address, v model.Value) model.Value {
	if subjects.MayBeRecord(at, v) {
		return subjects.SightOf(r.tree, r.Decider(), who).Setting(r.rules.Subjects, at, v)
	}
	return r.Shown(who, r.maskedFor(who, at, v))
}

// Unreferred hides all references in a value.
func Unreferred(v model.Value) model.Value {
	return mapRefs(v, func(to model.Address) (model.Address, bool) { return to, false })
}

// Relocate translates a value's references to another node's tree. Those without a path there
// become outside references.
func Relocate(v model.Value, move func(model.Path) (model.Path, bool)) model.Value {
	return mapRefs(v, func(to model.Address) (model.Address, bool) {
		path, known := move(to.Path)
		return model.Address{Path: path, Name: to.Name}, known
	})
}

// mapRefs maps a value's references. Those that change rejects become outside references.
func mapRefs(v model.Value, change func(model.Address) (model.Address, bool)) model.Value {
	switch v.Type() {
	case model.TypeRef:
		if to, inside := v.Ref(); inside {
			if changed, known := change(to); known {
				return model.Ref(changed)
			}
		}
		return model.RefOutside()
	case model.TypeTable:
		table := v.Table()
		if !slices.ContainsFunc(table.Columns, func(c model.Column) bool { return c.Type == model.TypeRef || c.Type == model.TypeTable }) {
			return v
		}
		copied := &model.Table{Columns: table.Columns}
		for _, row := range table.Rows {
			cells := make([]model.Value, len(row))
			for i, cell := range row {
				cells[i] = mapRefs(cell, change)
			}
			copied.Rows = append(copied.Rows, cells)
		}
		return model.TableValue(copied)
	default:
		return v
	}
}

// MountPoint is the link and export to which requests below a path are forwarded.
type MountPoint struct {
	Path   model.Path
	Link   string
	Export string
}

// Inward translates a value from the mounted node to local paths.
func (p *MountPoint) Inward(v model.Value) model.Value {
	return Relocate(v, func(path model.Path) (model.Path, bool) {
		joined, err := p.Path.Join(path)
		return joined, err == nil
	})
}
