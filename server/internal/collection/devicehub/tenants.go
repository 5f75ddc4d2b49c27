package devicehub

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// folderOf returns the folder in which a device at a path has to be: its tenant's, or the node's.
func folderOf(in controller.View, path model.Path) model.Path {
	if tenant, inside := isolation.Above(in, path); inside {
		folder, _ := tenant.Path.Join(controller.DevicesPath) // three segments always fit
		return folder
	}
	return controller.DevicesPath
}

// devicesOfTenants returns the devices of the changed tenants, whose allow-lists may have changed.
func (h *Hub) devicesOfTenants(changed []tree.Context) (ids []model.ContextID) {
	for i := range changed {
		if changed[i].Schema.Kind != isolation.Kind {
			continue
		}
		h.tree.Walk(changed[i].Path, nil, func(c *tree.Context) bool {
			if h.kinds.IsDevice(c.Schema.Kind) {
				ids = append(ids, c.ID)
			}
			return true
		})
	}
	return ids
}
