// Package isolation confines a tenant's subtree: which kinds it may contain, with whose rights they
// act, and which addresses they can reach. The rules depend only on a context's path and not on the
// caller, so they also hold on a worker that knows nothing of tenants' users. The package has no
// state; package tenants manages tenants, their users and their quotas.
package isolation

import (
	"banyan/access"
	"banyan/internal/net/egress"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// Kinds of contexts.
const (
	Kind      = "tenant"
	KindUsers = "tenant-users"

	// A tenant's status page and its notices are on the front node, even if the tenant is on a worker:
	// visitors reach that node, and nothing is published over a link.
	KindStatusPage   = "status-page"
	KindStatusNotice = "status-notice"
)

// Settings of a tenant that confine it.
const (
	SettingWorker          = "worker"
	SettingAllow           = "allow"
	SettingMinPollInterval = "min_poll_interval"
	SettingMaxContexts     = "max_contexts"
	SettingMaxProbes       = "max_probes"
	SettingAllowStatusPage = "allow_status_page"
)

// Settings of a tenant with which its worker notifies its users while the front node is unreachable.
const (
	SettingConsoleURL      = "console_url"
	SettingContacts        = "contacts"
	SettingContactsVersion = "contacts_version"
)

// Root is the parent of all tenants.
var Root = model.MustPath("/tenants")

// PlaceOf returns the path /tenants/NAME that a path is or lies below, whether or not that exists.
func PlaceOf(path model.Path) (model.Path, bool) {
	if path == Root || !Root.Contains(path) {
		return model.Root, false
	}
	for path.Parent() != Root {
		path = path.Parent()
	}
	return path, true
}

// At returns the own tenant that a path is or lies below.
func At(in controller.View, path model.Path) (tree.Context, bool) {
	place, found := PlaceOf(path)
	if !found {
		return tree.Context{}, false
	}
	c, there := in.Lookup(place)
	return c, there && controller.Own(&c) && c.Schema.Kind == Kind
}

// Above returns the own tenant that a path lies strictly below.
func Above(in controller.View, path model.Path) (tree.Context, bool) {
	c, found := At(in, path)
	return c, found && c.Path != path
}

// Relative returns a path below a tenant as seen from the tenant, and any other path unchanged.
func Relative(in controller.View, path model.Path) model.Path {
	if c, inside := Above(in, path); inside {
		path, _ = c.Path.Below(path)
	}
	return path
}

// Rules returns rules that give a right on everything below a tenant. They give at most operate on
// the tenant's own context, because it holds the quotas.
func Rules(tenant model.Path, right model.Right) []access.Rule {
	return []access.Rule{
		{Pattern: model.MustPattern(tenant.String()), Right: min(right, model.RightOperate)},
		{Pattern: model.MustPattern(tenant.String() + "/*/**"), Right: right},
	}
}

// Confine narrows the principal for whom a controller checks or calls a tenant's context. A
// controller that stores the principal as an author, with its scope, stays confined.
func Confine(in controller.View, who access.Principal, path model.Path) access.Principal {
	if c, inside := Above(in, path); inside {
		bounds := Rules(c.Path, model.RightAdminister)
		if home := Home(c.Path, c.SettingNamed(SettingWorker).Text()); home != c.Path {
			bounds = append(bounds, Rules(home, model.RightAdminister)...)
		}
		who.Scope = who.Scope.Within("tenant "+c.Path.Base(), bounds)
	}
	return who
}

// Need returns the right that a principal needs for an entry with the declared right. Links carry
// at most configure. Below a tenant that is enough, because the allow-list already restricts what
// administer would protect.
func Need(in controller.View, who access.Principal, path model.Path, declared model.Right) model.Right {
	if declared == model.RightAdminister && who.Link != "" {
		if _, inside := Above(in, path); inside {
			return model.RightConfigure
		}
	}
	return declared
}

// Egress returns the allow-list for a context that belongs to a tenant. If the tenant is gone or
// its list is unreadable, nothing is allowed.
func Egress(in controller.View, path model.Path) *egress.List {
	if c, inside := Above(in, path); inside {
		if list, err := egress.Parse(c.SettingNamed(SettingAllow).Text()); err == nil {
			return list
		}
	}
	return &egress.List{}
}
