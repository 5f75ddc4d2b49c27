package isolation

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// ScopeOf returns the own tenant that a path lies strictly below, or else the root.
func ScopeOf(in controller.View, path model.Path) model.Path {
	if c, inside := Above(in, path); inside {
		return c.Path
	}
	return model.Root
}

// FolderFor returns a standard folder, such as /desks, in the scope of a path.
func FolderFor(in controller.View, path, folder model.Path) model.Path {
	joined, _ := ScopeOf(in, path).Join(folder) // three segments always fit
	return joined
}

// Owning returns the own tenant to which a path belongs, here or in its home on a worker.
func Owning(in controller.View, path model.Path) (tree.Context, bool) {
	if home, away := placedHome(in, path); away {
		path, _ = Root.Child(home.Base()) // it is a tenant's name
	}
	return At(in, path)
}

// HomeOf returns where the contexts of an own tenant are.
func HomeOf(tenant *tree.Context) model.Path {
	return Home(tenant.Path, tenant.SettingNamed(SettingWorker).Text())
}

// AdmitInFolder refuses a context that is not directly in its folder, and one more than a tenant may
// have there.
func AdmitInFolder(p *controller.Proposal, folder model.Path, perTenant int) error {
	own := FolderFor(p.Tree, p.Path, folder)
	if p.Path.Parent() != own {
		return controller.Misplaced(p.Schema.Kind, own)
	}
	if own != folder && p.Op == controller.OpCreate && len(controller.DirectlyBelow(p.Tree, own)) >= perTenant {
		return model.Errorf(model.KindExhausted, "a tenant has at most %d contexts in its folder %s", perTenant, folder.Base())
	}
	return nil
}
