package fleet

import (
	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

// unlinkedSites returns the sites of mounts whose link was removed, if a principal may see their
// mount points. Their contexts were removed with the link, so each has its mount's name and no ID.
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

// pointOf returns the mount point, in this node's tree, of a mount on any tier.
func pointOf(mount *tree.Context) (model.Path, error) {
	point, err := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
	if err != nil {
		return point, err
	}
	return mount.Path.Parent().Parent().Join(point)
}
