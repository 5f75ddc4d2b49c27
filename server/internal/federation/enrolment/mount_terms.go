package enrolment

import (
	"slices"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/tags"
	"banyan/server/internal/federation/links"
	"banyan/store"
)

// MountTerms are the settings that invite_probe can give the mount that it creates. They can only
// restrict: by default a mount accepts all nodes, and any tags that the probe gives itself.
var MountTerms = slices.Concat(tags.MountSettings, links.PermitSettings)

func mountTermParameters() (fields []model.Field) {
	for _, term := range MountTerms {
		fields = append(fields, model.Field{Name: term.Name, Type: term.Type, Optional: true, Description: term.Description})
	}
	return fields
}

// mountTerms validates the MountTerms among a call's arguments.
func (l *Enrolment) mountTerms(args controller.Arguments) (settings []store.Setting, err error) {
	if _, err := mergeTags("", args.Text(tags.SettingSiteTags, "")); err != nil {
		return nil, err
	}
	if err := links.CheckPermit(func(name string) model.Value { return args[name] }); err != nil {
		return nil, err
	}

	for _, term := range MountTerms {
		if args[term.Name].IsNone() {
			continue
		}
		if !l.Config.Releases.CanStore(controller.KindMount, term.Name) {
			return nil, &model.Error{Kind: model.KindConflict, Detail: term.Name + " is newer than the cluster version", Remedy: "upgrade all members of " + l.Self.Name + " first"}
		}
		settings = append(settings, store.Setting{Name: term.Name, Value: args[term.Name]})
	}
	return settings, nil
}
