package isolation

import (
	"banyan/model"
	"banyan/server/internal/core/controller"
)

// SettingIsWorker marks a node as a worker. Without it, /tenants is an ordinary path for links.
const SettingIsWorker = "tenant_worker"

// MarkRemedy is the hint on how to make a node a worker.
const MarkRemedy = "set /system:" + SettingIsWorker + " to true on the worker"

// SystemSettings are the settings that this package adds to /system. Links carry at most configure,
// so a front node can read SettingIsWorker but cannot set it.
var SystemSettings = []model.Setting{model.Option(SettingIsWorker, model.Risk, model.Bool(false),
	"Whether a front node may place tenants here. If so, links can create below /tenants/NAME only while that is a tenant.").ForAdministrators()}

// IsWorker reports whether SettingIsWorker is set at the node whose tree is at root: this one or a
// mounted one.
func IsWorker(in controller.View, root model.Path) bool {
	path, _ := root.Join(controller.SystemPath) // a path that is too long finds nothing
	system, there := in.Lookup(path)
	return there && system.SettingNamed(SettingIsWorker).Equal(model.Bool(true))
}

// admitOutside refuses, on a worker, a creation over a link below a tenant that does not exist. The
// front node lets a tenant's users create anything in their subtree, which would be unconfined if
// the worker had lost the tenant, for example after a restore.
func admitOutside(p *controller.Proposal) error {
	place, found := PlaceOf(p.Path)
	belowTenant := found && place != p.Path
	createdOverLink := p.Op == controller.OpCreate && p.By.Link != ""
	if !belowTenant || !createdOverLink || !IsWorker(p.Tree, model.Root) {
		return nil
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: "this node has no tenant " + place.Base(), Remedy: "add it at the front node"}
}

// AdmitForward is the front node's counterpart of admitOutside. It covers a node that is not marked
// as a worker: the tenant cannot be placed there, so nothing would confine what its users create.
func AdmitForward(in controller.View, path model.Path) error {
	home, found := placedHome(in, path)
	if !found || home == path {
		return nil
	}
	if placed, there := in.Lookup(home); there && placed.Schema.Kind == Kind {
		return nil
	}
	return &model.Error{Kind: model.KindUnavailable, Detail: "the tenant is not on its worker yet", Remedy: "see banyan tenants"}
}

// AdmitForwardSet refuses to change a setting of a worker's copy of a tenant, which the front node
// would overwrite at once.
func AdmitForwardSet(in controller.View, path model.Path, setting string) error {
	if home, found := placedHome(in, path); !found || home != path {
		return nil
	}
	return &model.Error{
		Kind: model.KindInvalid, Name: setting, Detail: "this is the worker's copy of the tenant's settings",
		Remedy: "set " + Root.String() + "/" + path.Base() + ":" + setting + " instead",
	}
}

// InHome reports whether a path is at or below the home of an own tenant, here or on a worker.
func InHome(in controller.View, path model.Path) bool {
	_, here := At(in, path)
	_, away := placedHome(in, path)
	return here || away
}

// placedHome returns the home on a worker, of an own tenant, that a path is or lies below.
func placedHome(in controller.View, path model.Path) (model.Path, bool) {
	if path == Workers || !Workers.Contains(path) {
		return model.Root, false
	}
	point := path
	for point.Parent() != Workers {
		point = point.Parent()
	}
	atWorker, _ := point.Below(path)
	tenant, there := At(in, atWorker)
	if !there || tenant.SettingNamed(SettingWorker).Text() != point.Base() {
		return model.Root, false
	}
	return Home(tenant.Path, point.Base()), true
}

// ProblemVariable is the variable of /system that the built-in alert tenant-failing watches.
var ProblemVariable = model.Variable{
	Name: "tenant_problem", Type: model.TypeString, Description: "Names the tenants on this node's workers that it has not placed there. Empty if there are none.",
}
