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
	p.Settings = resolved(p.Settings, declared, home, home)
}

// resolved returns settings whose references begin with the home at this node, and whose texts with that at their owner.
func resolved(settings []model.Argument, declared *model.Schema, here, atOwner model.Path) []model.Argument {
	settings = slices.Clone(settings)
	for i, s := range settings {
		if s.Value.Type() == model.TypeRef {
			settings[i].Value = tenantpath.Resolve(s.Value, here)
		} else if declared.SettingIndex(s.Name) >= 0 && NamesContexts(declared, s.Name) {
			settings[i].Value = tenantpath.Resolve(s.Value, atOwner)
		}
	}
	return settings
}

// NamesContexts reports whether a setting's text has paths: by its meaning, or because its form offers
// contexts that never move, such as channels.
func NamesContexts(declared *model.Schema, setting string) bool {
	at := declared.Form.Index(setting)
	offersContexts := at >= 0 && len(declared.Form[at].Kinds) > 0 && declared.Form[at].Syntax != model.SyntaxProfile
	return offersContexts || declared.Declared(setting).Means.Has(model.HoldsPaths)
}

// ResolveForwarded is resolvePaths for settings that are sent to a tenant's worker, which may be too old to
// resolve them. A link also translates references, and would drop a relative one as being outside of the mount.
func ResolveForwarded(in controller.View, path model.Path, declared *model.Schema, settings []model.Argument) []model.Argument {
	home, inside := tenantpath.HomeOf(path)
	if !inside {
		return settings
	}
	if tenant, there := in.Lookup(home); !there || tenant.Schema.Kind != Kind {
		return settings
	}

	atWorker, _ := Root.Child(home.Base()) // it is the base of a path
	return resolved(settings, declared, home, atWorker)
}
