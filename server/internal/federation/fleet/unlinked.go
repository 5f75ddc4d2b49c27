package fleet

import (
	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// unlinkedSites returns the sites of those mounts whose link was removed, if a principal may see where
// they were. Their contexts have gone with the link, so each has the name of its mount and no ID.
func (f *Fleet) unlinkedSites(who access.Principal, mounts []tree.Context) (found []*site) {
	for i := range mounts {
		mount := &mounts[i]
		detail := f.variable(who, mount, controller.VariableDetail).Value
		if !detail.Equal(model.String(links.UnlinkedDetail(mount.SettingNamed(controller.SettingLink).Text()))) {
			continue
		}

		root, err := pointOf(mount)
		if err != nil {
			continue
		}
		place := access.Question{Principal: who, Entity: access.Entity{Path: root}, Need: model.RightView}
		if f.cfg.Router.Decider().Decide(place).Allowed {
			found = append(found, &site{Hop: tree.Hop{Name: mount.Path.Base()}, root: root, unlinked: mount.Path})
		}
	}
	return found
}

// pointOf returns where a mount of any tier has its site in this node's tree.
func pointOf(mount *tree.Context) (model.Path, error) {
	point, err := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
	if err != nil {
		return point, err
	}
	return mount.Path.Parent().Parent().Join(point)
}
