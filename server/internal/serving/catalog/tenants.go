package catalog

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto/apiv1"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// forTenant adapts the kinds for a path at or below a tenant that the caller sees, on any node.
func (c *Catalog) forTenant(who access.Principal, path model.Path, kinds []*apiv1.KindInfo) {
	for asked := path; !path.IsRoot(); path = path.Parent() {
		tenant, err := c.cfg.Router.Look(who, "list kinds", model.Address{Path: path})
		if err != nil || tenant.Schema.Kind != isolation.Kind {
			continue
		}
		if c.onProbe(&tenant, asked) {
			return
		}
		for _, kind := range kinds {
			if kind.Creatable = kind.Creatable && isolation.Admitted(&c.cfg.Kinds.Declared(kind.Name).Traits); kind.Creatable && kind.Folder != "" {
				kind.Folder = isolation.Root.String() + "/" + path.Base() + kind.Folder
			}
		}
		return
	}
}

// onProbe reports whether a path is at or below the mount point of one of a tenant's probes. A probe
// is the tenant's own machine, and has all kinds.
func (c *Catalog) onProbe(tenant *tree.Context, path model.Path) bool {
	for ; tenant.Path.Contains(path); path = path.Parent() {
		probe, there := c.cfg.Tree.Lookup(isolation.Probe{Point: path}.Context())
		if there && probe.Schema.Kind == isolation.KindProbe && isolation.PointOf(probe.Path) == path {
			return true
		}
	}
	return false
}
