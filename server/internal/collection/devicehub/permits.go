package devicehub

import (
	"slices"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
)

// checkPermits refuses to point a device at other equipment while it has a permit that the caller
// could not give; see devices.Permitter.
func (h *Hub) checkPermits(p *controller.Proposal) error {
	permitter, ok := h.driver(p.Schema.Kind).(devices.Permitter)
	if !ok {
		return nil
	}
	permits, selectors := permitter.Permits()
	changed := slices.IndexFunc(selectors, func(name string) bool { return changesSetting(p, name) })
	if changed < 0 {
		return nil
	}

	for _, permit := range permits {
		entry, _ := router.Settable(p.Schema, permit)
		maySet := access.Question{Principal: p.By, Entity: entry.Entity(p.At, permit), Need: entry.Right, Acting: true}
		if p.After(permit).Bool() && !p.Rights.Decide(maySet).Allowed {
			return &model.Error{
				Kind: model.KindDenied, Name: selectors[changed], Detail: "changing it would apply " + permit + " to other equipment",
				Remedy: "ask an administrator at the device's own node to change it, or to turn " + permit + " off",
			}
		}
	}
	return nil
}

// changesSetting reports whether a proposal gives a setting of an existing context another value.
func changesSetting(p *controller.Proposal, setting string) bool {
	return !p.After(setting).Equal(p.At.SettingNamed(setting))
}
