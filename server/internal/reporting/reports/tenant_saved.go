package reports

import (
	"regexp"
	"strings"

	"banyan/access"
	"banyan/internal/text/tenantpath"
	"banyan/model"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/tree"
)

// tenantPlace says where a saved report of one of this node's tenants is.
type tenantPlace struct {
	own    model.Path // of the report, at the node that runs the tenant
	home   model.Path // of the tenant, here
	prefix string     // the mount point of its worker; empty if it runs here
}

// placeOf returns the place of a report in a tenant of this node. That of a probe has none.
func placeOf(view controller.View, report *tree.Context) (place tenantPlace, found bool) {
	if tenant, inside := isolation.Above(view, report.Path); inside {
		return tenantPlace{own: report.Path, home: tenant.Path}, controller.Own(report)
	}
	if !isolation.InHome(view, report.Path) {
		return place, false
	}

	point := report.Path
	for point.Parent() != isolation.Workers {
		point = point.Parent()
	}
	place.prefix = point.String()
	place.own, _ = point.Below(report.Path)
	tenant, _ := isolation.PlaceOf(place.own)
	place.home = isolation.Home(tenant, point.Base())
	home, there := view.Lookup(place.home)
	return place, there && len(home.Route) == len(report.Route)
}

// resolveForTenant lets a tenant's user write the paths of a request relative to the home, as in a saved report.
func (s *Service) resolveForTenant(who access.Principal, values map[string]model.Value) {
	name, _, _ := strings.Cut(who.Chain.Person.Name, ".")
	path, _ := isolation.Root.Child(name) // the root if it is no name
	tenant, there := isolation.At(s.cfg.Tree, path)
	user, enabled := auth.EnabledUser(s.cfg.Tree, who.Chain.Person.Name)
	if !there || !enabled || !s.cfg.Belongs(&user, &tenant) {
		return
	}
	for _, setting := range []string{settingPaths, settingLogo, settingPrices} {
		if value, given := values[setting]; given {
			values[setting] = tenantpath.Resolve(value, isolation.HomeOf(&tenant))
		}
	}
}

// tenantsInQuery matches where a worker's path begins in a query.
var tenantsInQuery = regexp.MustCompile(`(["'\x60(|^])/tenants/`)

// setting returns a saved setting with the worker's paths as this node writes them.
func (p tenantPlace) setting(report *tree.Context, name string) model.Value {
	value := report.SettingNamed(name)
	if p.prefix == "" || value.Text() == "" {
		return value
	}
	switch name {
	case settingQuery:
		return model.String(tenantsInQuery.ReplaceAllString(value.Text(), "${1}"+p.prefix+"/tenants/"))
	case settingPaths, settingMaintenance, settingLogo, settingPrices:
		items := controller.SplitList(value.Text())
		for i, item := range items {
			// A pattern of windows may be relative to the tenant's home, and then matches as it is.
			relative := name == settingMaintenance && !strings.HasPrefix(item, "/tenants/")
			if strings.HasPrefix(item, "/") && !relative {
				items[i] = p.prefix + item
			}
		}
		return model.String(strings.Join(items, ", "))
	}
	return value
}
