package catalog

import (
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/tenancy"
)

// forTenant adapts the kinds for a path at or below a tenant that the caller sees, on any node.
func (c *Catalog) forTenant(who access.Principal, path model.Path, kinds []*apiv1.KindInfo) {
	for ; !path.IsRoot(); path = path.Parent() {
		tenant, err := c.cfg.Router.Look(who, "list kinds", model.Address{Path: path})
		if err != nil || tenant.Schema.Kind != tenancy.Kind {
			continue
		}
		for _, kind := range kinds {
			if kind.Creatable = kind.Creatable && slices.Contains(tenancy.Kinds, kind.Name); kind.Creatable && kind.Folder != "" {
				kind.Folder = tenancy.Root.String() + "/" + path.Base() + kind.Folder
			}
		}
		return
	}
}
