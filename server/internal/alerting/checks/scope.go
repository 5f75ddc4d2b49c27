package checks

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// Scope returns the tenant that contains a path, or the root. Each scope has its own devices,
// notify settings, overrides and alert definition, at the same relative paths as a node has them.
func Scope(path model.Path) model.Path {
	tenant, _ := isolation.PlaceOf(path)
	return tenant
}

// Beside returns the path of a standard place, such as /devices, in the scope of another path.
func Beside(path, place model.Path) model.Path {
	joined, _ := Scope(path).Join(place) // four segments always fit
	return joined
}

// Places returns the paths at which a scope may have its context of the kind checks, the usual one first.
func Places(scope model.Path) []model.Path {
	return []model.Path{Beside(scope, Path), Beside(scope, sparePath)}
}

// Of returns the context of the kind checks in the scope of a path.
func Of(in controller.View, path model.Path) (tree.Context, bool) {
	for _, place := range Places(path) {
		if c, there := in.Lookup(place); there && controller.Own(&c) && c.Schema.Kind == Kind {
			return c, true
		}
	}
	return tree.Context{}, false
}

// folderOf returns the folder for the overrides in the scope of a path. A settings file creates a
// tenant and its overrides together, before the tenant has that folder.
func folderOf(in controller.View, path model.Path) (folder model.Path, usable bool) {
	if c, there := Of(in, path); there {
		return c.Path, true
	}
	folder = Beside(path, Path)
	_, taken := in.Lookup(folder)
	_, inTenant := isolation.Above(in, path)
	return folder, inTenant && !taken
}
