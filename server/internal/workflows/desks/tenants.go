package desks

import (
	"cmp"

	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/workflows/desks/ticketsync"
)

// allowListOf returns what the desks of the tenant at scope may reach, or nil for the node's own.
func (m *desks) allowListOf(scope model.Path) func() *egress.List {
	if scope.IsRoot() {
		return nil
	}
	folder, _ := scope.Join(root) // three segments always fit
	return func() *egress.List { return isolation.EgressSparingNodes(m.Tree, folder) }
}

// customerOf returns the tenant in which, or on whose probe, an incident lives, or nil.
func (m *desks) customerOf(incident model.Path) *ticketsync.Customer {
	var place model.Path
	if tenant, own := isolation.Owning(m.Tree, incident); own {
		place = tenant.Path
	} else {
		place = m.mountedTenantAbove(incident)
	}
	if place.IsRoot() {
		return nil
	}

	c, _ := m.Tree.Lookup(place)
	return &ticketsync.Customer{Name: place.Base(), Label: cmp.Or(c.Label, place.Base()), Tags: tags.NewNodeReader(m.Tree).At(place)}
}

// mountedTenantAbove returns the outermost tenant of another node above a path, or the root. An export
// may leave out the tenant's own context, so the form of the path is then enough.
func (m *desks) mountedTenantAbove(path model.Path) (found model.Path) {
	point := m.Subjects.PointOf(path)
	for ; !point.IsRoot() && path.Depth() >= point.Depth()+2; path = path.Parent() {
		c, exists := m.Tree.Lookup(path)
		if path.Parent().Base() == isolation.Root.Base() && (!exists || c.Schema.Kind == isolation.Kind) {
			found = path
		}
	}
	return found
}
