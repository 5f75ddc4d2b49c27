// Package storedprofiles provides the kind device-profile: a device profile that is a context
// rather than a file, so that it can be set remotely and is replicated in a cluster. It does not
// know the format, which belongs to package profiles.
package storedprofiles

import (
	"context"

	"banyan/devices/profiles"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// The kind, and its only setting.
const (
	Kind          = "device-profile"
	SettingSource = "source"
)

// Folder is where stored profiles are. A profile has the name of its context.
var Folder = model.MustPath("/profiles")

var schema = model.Schema{
	Kind: Kind, Description: "A device profile. Devices of this node refer to it by the name of this context.",
	Traits: model.Traits{
		Status: model.ByQuality, Sends: model.SendsNothing, Stops: "devices can no longer use it",
		Tenants: model.Refused, Displays: model.ShowsAll, Undo: model.Allowed,
	},
	Form: model.Form{
		{Setting: "source", Basic: true, Syntax: model.SyntaxLines},
	},
	Settings: []model.Setting{model.TextOption(SettingSource, model.Plain, "The profile's YAML text.")},
}

// profileController validates stored profiles.
type profileController struct {
	controller.Passive
	registry *profiles.Registry
}

func (s profileController) Check(_ context.Context, p *controller.Proposal) error {
	switch {
	case p.Op == controller.OpRemove:
		return nil
	case p.Path.Parent() != Folder:
		return controller.Misplaced(Kind, Folder)
	}
	return s.registry.Check(p.Path.Base(), []byte(p.After(SettingSource).Text()))
}

// In returns a function that gives the profiles as they are in a view of the tree. In a batch, that
// includes those that earlier edits create, change or remove.
func In(registry *profiles.Registry) func(controller.View) *profiles.Registry {
	return func(view controller.View) *profiles.Registry {
		sources := map[string]string{}
		for _, c := range controller.DirectlyBelow(view, Folder) {
			if c.Schema.Kind == Kind && controller.Own(&c) {
				sources[c.Path.Base()] = c.SettingNamed(SettingSource).Text()
			}
		}
		return registry.AsIf(sources)
	}
}

// Module registers the kind, and keeps the registry in sync with its contexts. Before a commit is
// confirmed, it calls report with the names of the changed profiles. report must not block.
func Module(env controller.Env, registry *profiles.Registry, report func(names []string)) controller.Module {
	sources := map[model.Path]string{} // observers are called one at a time
	return controller.Module{
		Name:  "stored profiles",
		Kinds: []controller.Declaration{{Schema: schema, Kind: controller.Kind{Controller: profileController{registry: registry}, Folder: Folder}}},
		Observe: func(changed []tree.Context, removed []tree.Tombstone) {
			var names []string
			for i := range removed {
				if _, had := sources[removed[i].Path]; had {
					delete(sources, removed[i].Path)
					_ = registry.Store(removed[i].Path.Base(), nil) // removing cannot fail
					names = append(names, removed[i].Path.Base())
				}
			}
			for i := range changed {
				c := &changed[i]
				if c.Schema.Kind != Kind || sources[c.Path] == c.SettingNamed(SettingSource).Text() {
					continue
				}
				sources[c.Path] = c.SettingNamed(SettingSource).Text()
				if err := registry.Store(c.Path.Base(), []byte(sources[c.Path])); err != nil {
					env.Log.Error("a stored profile cannot be used", "path", c.Path, "error", err)
				}
				names = append(names, c.Path.Base())
			}

			if len(names) > 0 {
				report(names)
			}
		},
	}
}
