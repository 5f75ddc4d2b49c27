package settingsfile

import (
	"cmp"
	"slices"
	"strings"

	"banyan/model"
)

// sort groups the edits by owner, in a valid order. Removals come first, children before parents.
// Roles are created before the users that have them, and removed after them. Profiles come before
// the devices, overrides and assignments that use them, and users before the rotas and routes.
func (p *planner) sort() {
	early := p.profilesAndTheirFolders()
	slices.SortStableFunc(p.edits, func(a, b *Edit) int {
		if c := cmp.Or(strings.Compare(a.Owner, b.Owner), editOrder(a, early)-editOrder(b, early)); c != 0 {
			return c
		}
		if a.Op == Remove {
			return b.Path.Compare(a.Path)
		}
		return a.Path.Compare(b.Path)
	})
	for _, e := range p.edits {
		if last := len(p.plan.Batches) - 1; last >= 0 && p.plan.Batches[last].Owner == e.Owner {
			p.plan.Batches[last].Edits = append(p.plan.Batches[last].Edits, e)
			continue
		}
		p.plan.Batches = append(p.plan.Batches, Batch{e.Owner, []*Edit{e}})
	}
}

// profilesAndTheirFolders returns the paths of the stored profiles that are edited, and all above them.
func (p *planner) profilesAndTheirFolders() map[model.Path]bool {
	paths := map[model.Path]bool{}
	for _, e := range p.edits {
		if e.Kind != kindProfile && (e.compared == nil || e.compared.Kind.Name != kindProfile) {
			continue
		}
		for at := e.Path; !at.IsRoot(); at = at.Parent() {
			paths[at] = true
		}
	}
	return paths
}

// needsUsers reports whether an edit is of a rota, or names a rota or a user in a setting.
func needsUsers(e *Edit) bool {
	isRota := e.Kind == "rota" || e.compared != nil && e.compared.Kind.Name == "rota"
	return isRota || slices.ContainsFunc(e.Settings, func(a model.Argument) bool {
		isTarget := slices.Contains([]string{"channel", "escalate", "fallback"}, a.Name)
		return isTarget && (strings.Contains(a.Value.Text(), "/rotas/") || strings.Contains(a.Value.Text(), "/users/"))
	})
}

// editOrder returns an edit's rank in the order that sort describes. Lower ranks are applied first.
func editOrder(e *Edit, early map[model.Path]bool) int {
	kind := e.Kind
	switch {
	case e.Op == Remove && kind == kindUser:
		return 0
	case e.Op == Remove && kind != kindRole:
		return 1
	case e.Op == Remove:
		return 6
	case needsUsers(e):
		return 5
	case kind == kindRole || early[e.Path]:
		return 2
	case kind != kindUser:
		return 3
	}
	return 4
}
