package devicehub

import (
	"slices"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// rightOnParts returns the right that a function needs on every part of its device. Drivers do not know
// their callers, and their functions for engineers reach any topic, node or register by its address.
func rightOnParts(f *model.Function) model.Right {
	switch {
	case f.Right >= model.RightConfigure:
		return model.RightConfigure
	case f.Name == "walk" || f.Name == "read":
		return model.RightView
	}
	return model.RightNone
}

// checkParts refuses a function that would get around the rules for a part of a device.
func (h *Hub) checkParts(device *tree.Context, function string, by access.Principal) error {
	need := model.RightNone
	if at := device.Schema.FunctionIndex(function); at >= 0 {
		need = rightOnParts(&device.Schema.Functions[at])
	}
	if need == model.RightNone {
		return nil
	}

	if !mayOnParts(h.tree, h.router.Decider(), by, device.Path, need) {
		return model.Errorf(model.KindDenied, "%s reaches all of the device, so it needs %s on everything below it", function, need)
	}
	return nil
}

// mapsNothing lists the settings that cannot show a part's values at another path.
var mapsNothing = []string{devices.SettingEnabled, devices.SettingPollInterval, devices.SettingTimeout, devices.SettingParent}

// checkMapping refuses a change of settings that could get around the rules for a part of a device.
func checkMapping(p *controller.Proposal) error {
	at := slices.IndexFunc(p.Settings, func(s model.Argument) bool { return !slices.Contains(mapsNothing, s.Name) })
	if at >= 0 && !mayOnParts(p.Tree, p.Rights, p.By, p.Path, model.RightConfigure) {
		return model.Errorf(model.KindDenied, "%s concerns all of the device, so it needs configure on everything below it", p.Settings[at].Name)
	}
	return nil
}

func mayOnParts(in controller.View, d *access.Decider, by access.Principal, device model.Path, need model.Right) bool {
	allowed := true
	in.Walk(device, nil, func(part *tree.Context) bool {
		allowed = d.Decide(access.Question{Principal: by, Entity: access.Entity{Path: part.Path, Kind: part.Schema.Kind}, Need: need}).Allowed
		return allowed
	})
	return allowed
}
