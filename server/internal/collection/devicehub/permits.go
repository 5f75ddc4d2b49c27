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

// checkLock reserves a change of a driver's lock for the node's administrators; see devices.Locker.
func (h *Hub) checkLock(p *controller.Proposal) error {
	locker, ok := h.driver(p.Schema.Kind).(devices.Locker)
	if !ok {
		return nil
	}
	name := locker.LockSetting()
	wasLocked := p.At != nil && p.At.SettingNamed(name).Bool()
	if wasLocked == p.After(name).Bool() {
		return nil
	}

	setting := access.Entity{Path: p.Path, Kind: p.Schema.Kind, Name: name, Sort: model.EntrySetting, Local: true}
	if p.Rights.Decide(access.Question{Principal: p.By, Entity: setting, Need: model.RightAdminister, Acting: true}).Allowed {
		return nil
	}
	return &model.Error{
		Kind: model.KindDenied, Name: name, Detail: "changing it to or from true needs administer, at the device's own node",
		Remedy: "ask an administrator there",
	}
}

// changesSetting reports whether a proposal gives a setting of an existing context another value.
func changesSetting(p *controller.Proposal, setting string) bool {
	return !p.After(setting).Equal(p.At.SettingNamed(setting))
}
