package router

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// mountsWithin returns the node's mounts whose points are at or below a path.
func (r *Router) mountsWithin(path model.Path) []tree.Context {
	return slices.DeleteFunc(controller.DirectlyBelow(r.tree, controller.MountsPath), func(mount tree.Context) bool {
		return path.IsRoot() || !path.Contains(pointOf(&mount))
	})
}

func pointOf(mount *tree.Context) model.Path {
	point, _ := model.ParsePath(mount.SettingNamed(controller.SettingPath).Text())
	return point
}

// noContext explains why a path that is not a context cannot move, if another node has mounted a
// site there.
func (b *batch) noContext(path model.Path, notFound error) error {
	system, _ := path.Join(controller.SystemPath)
	c, err := b.router.Look(b.who, "move", model.Address{Path: system})
	if err != nil || len(c.Route) < 2 {
		return notFound
	}
	return notAdministered(c.Route[len(c.Route)-2].Name)
}

func notAdministered(node string) error {
	return model.Errorf(model.KindDenied, "denied: a site is moved at %s, by a user there who administers its mount", node)
}

// checkMountsOnly validates the move of a mount point, or of a path that only leads to mount points.
func (b *batch) checkMountsOnly(request *Request, own []tree.Context) error {
	r := b.router
	from := b.moved.From
	to := b.moved.To
	if err := r.Decide(b.who, access.Entity{Path: from}, model.RightView, false).Err(request.Op.String(), request.address()); err != nil {
		return err
	}

	switch {
	case len(own) > 0:
		return &model.Error{Kind: model.KindUnsupported, Detail: "it is not a context, and has both sites and other contexts below it", Remedy: "create a folder at this path first"}
	case !request.Expected.IsZero():
		return model.Errorf(model.KindInvalid, "a mount point has no revision, so none can be expected")
	}
	if err := checkPaths(from, to); err != nil {
		return err
	}
	return isolation.AdmitMove(r.tree, from, to)
}

// moveMounts gives each mount its new path.
func (b *batch) moveMounts(ctx context.Context, mounts []tree.Context) error {
	r := b.router
	for i := range mounts {
		mount := &mounts[i]
		entry, _ := Settable(mount.Schema, controller.SettingPath)
		if r.May(b.who, controller.OpSet, mount, controller.SettingPath, &entry) != nil {
			return notAdministered(r.node)
		}

		from := pointOf(mount)
		to, fits := b.moved.NewPath(from)
		region, belowRegion := controller.MountPoints(b.base.tree).At(to)
		switch {
		case !fits:
			return model.Errorf(model.KindInvalid, "the new path of %s would be too long", from)
		case from.Parent() == isolation.Workers:
			return model.Errorf(model.KindUnsupported, "%s is a worker, and its tenants are found by this path", from)
		case belowRegion && !b.moved.From.Contains(region):
			return &model.Error{
				Kind: model.KindExists, Detail: to.String() + " overlaps with another node's tree", Remedy: "to link the site to that node, use banyan move --relink",
			}
		case len(r.Ledger.OpenFor(from)) > 0:
			return &model.Error{
				Kind: model.KindConflict, Detail: "requests are queued for " + from.String(), Remedy: "wait until they are done, or cancel them; banyan requests lists them",
			}
		}

		set := Edit{Op: controller.OpSet, Path: mount.Path, Settings: []model.Argument{{Name: controller.SettingPath, Value: model.String(to.String())}}}
		if err := b.change(ctx, &Request{Op: set.Op, Path: set.Path}, &set); err != nil {
			return err
		}

		renamed, err := isolation.RenameProbe(r.tree, from, to)
		if err != nil {
			return err
		}
		b.changes = append(b.changes, renamed...)
	}
	return nil
}
