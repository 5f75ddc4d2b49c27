package devicehub

import (
	"banyan/access"
	"banyan/model"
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

	decider, allowed := h.router.Decider(), true
	h.tree.Walk(device.Path, nil, func(part *tree.Context) bool {
		allowed = decider.Decide(access.Question{Principal: by, Entity: access.Entity{Path: part.Path, Kind: part.Schema.Kind}, Need: need}).Allowed
		return allowed
	})
	if !allowed {
		return model.Errorf(model.KindDenied, "%s reaches all of the device, so it needs %s on everything below it", function, need)
	}
	return nil
}
