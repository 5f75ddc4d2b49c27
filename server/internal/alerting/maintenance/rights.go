package maintenance

import (
	"slices"
	"strings"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// narrowToRights refuses a window that covers more than its author may put into maintenance. The
// exception is a user who sees only some of a node's devices: to them those are the whole site, so
// their new window is narrowed to those devices.
func (w *Window) narrowToRights(p *controller.Proposal) error {
	mayConfigure := func(e access.Entity) bool {
		return p.Rights.Decide(access.Question{Principal: p.By, Entity: e, Need: model.RightConfigure}).Allowed
	}
	mayCover := func(patterns ...model.Pattern) bool {
		subject := &access.Subject{Kind: Kind, Patterns: patterns}
		return mayConfigure(access.Entity{Path: p.Path, Kind: Kind, Subject: subject})
	}
	place := access.Entity{Path: p.Path, Kind: controller.KindFolder} // a right on the path itself allows any window
	if mayCover(w.patterns...) || mayConfigure(place) {
		return nil
	}

	parts := w.visibleParts(p, func(path model.Path) bool { return mayCover(model.MustPattern(path.String())) })
	given := slices.IndexFunc(p.Settings, func(s model.Argument) bool { return s.Name == "paths" })
	if len(parts) == 0 || len(w.patterns) > 1 || given < 0 {
		return &model.Error{
			Kind: model.KindDenied, Name: "paths", Detail: "the window covers more than you may put into maintenance",
			Remedy: "name only devices and sites that you may operate",
		}
	}
	p.Settings[given].Value = model.String(strings.Join(parts, ", "))
	return nil
}

// visibleParts returns the largest allowed subtrees with the window's devices that its author sees.
// It returns none if one of those devices is mounted or not allowed.
func (w *Window) visibleParts(p *controller.Proposal, allowed func(model.Path) bool) (parts []string) {
	p.Tree.Walk(model.Root, func(at model.Path) bool { return p.Rights.MayMatchBelow(p.By, at) }, func(c *tree.Context) bool {
		if !subjects.IsDevice(c.Schema) || !w.selects(c.Path) || !controller.Sees(p.Rights, p.By, c) {
			return true
		}
		if !controller.Own(c) || !allowed(c.Path) {
			parts = nil
			return false
		}
		top := c.Path
		for !top.IsRoot() && w.selects(top.Parent()) && allowed(top.Parent()) {
			top = top.Parent()
		}
		parts = append(parts, top.String())
		return true
	})
	return slices.Compact(slices.Sorted(slices.Values(parts)))
}
