package isolation

import (
	"slices"

	"banyan/internal/text/tenantpath"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// resolvePaths brings the paths in a proposal's settings into their stored form, which begins with the
// tenant's home.
func resolvePaths(p *controller.Proposal, declared *model.Schema, tenant *tree.Context) {
	home := Home(tenant.Path, tenant.SettingNamed(SettingWorker).Text())
	for i, s := range p.Settings {
		if s.Value.Type() == model.TypeRef || namesContexts(declared, s.Name) {
			p.Settings[i].Value = tenantpath.Resolve(s.Value, home)
		}
	}
}

// namesContexts reports whether a setting's text has paths: by its meaning, or because its form offers
// contexts that never move, such as channels.
func namesContexts(declared *model.Schema, setting string) bool {
	at := declared.Form.Index(setting)
	offersContexts := at >= 0 && len(declared.Form[at].Kinds) > 0 && declared.Form[at].Syntax != model.SyntaxProfile
	return offersContexts || declared.Declared(setting).Means.Has(model.HoldsPaths)
}

// ResolveReferences is resolvePaths for the references in settings that are sent to a tenant's worker. A link
// translates those, and would drop a relative one as being outside of the mount.
func ResolveReferences(in controller.View, path model.Path, settings []model.Argument) []model.Argument {
	home, inside := tenantpath.HomeOf(path)
	if !inside {
		return settings
	}
	if tenant, there := in.Lookup(home); !there || tenant.Schema.Kind != Kind {
		return settings
	}

	settings = slices.Clone(settings)
	for i, s := range settings {
		if s.Value.Type() == model.TypeRef {
			settings[i].Value = tenantpath.Resolve(s.Value, home)
		}
	}
	return settings
}
