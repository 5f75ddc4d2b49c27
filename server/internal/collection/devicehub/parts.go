package devicehub

import (
	"context"
	"slices"

	"banyan/access"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/store"
	"banyan/tree"
)

// parts is the controller of the contexts that devices create below themselves. Users set
// nothing on them, and calls and writes go to the device.
type parts struct {
	hub *Hub
}

// Check refuses to change the name or the labels of a scraped series.
func (parts) Check(_ context.Context, p *controller.Proposal) error {
	if len(p.Settings) > 0 {
		return model.Errorf(model.KindInvalid, "the device sets %s: change its job, instance or labels instead", p.Settings[0].Name)
	}
	return nil
}

// Write hands a value to the device that made the context.
func (p parts) Write(ctx context.Context, at *tree.Context, variable string, value model.Value) error {
	device, exists := p.hub.deviceAbove(at)
	if !exists {
		return model.Errorf(model.KindNotFound, "the device was removed")
	}
	below, _ := device.Path.Below(at.Path)
	p.hub.Reconcile(ctx)
	defer p.hub.values.SaveSoon(at.ID)
	return p.hub.Manager.WriteChild(ctx, device.ID, slices.Collect(below.Segments()), variable, value)
}

// Call hands a call to the device that made the context.
func (p parts) Call(ctx context.Context, at *tree.Context, function string, arguments []model.Argument, _ access.Principal) ([]model.Argument, error) {
	device, exists := p.hub.deviceAbove(at)
	if !exists {
		return nil, model.Errorf(model.KindNotFound, "the device was removed")
	}

	below, _ := device.Path.Below(at.Path)
	p.hub.Reconcile(ctx)
	defer p.hub.values.SaveSoon(at.ID)
	return p.hub.Manager.CallChild(ctx, device.ID, slices.Collect(below.Segments()), function, arguments)
}

// deviceAbove returns the device that is an ancestor of one of this node's contexts, of whatever
// kind.
func (h *Hub) deviceAbove(at *tree.Context) (tree.Context, bool) {
	folder := folderOf(h.tree, at.Path)
	if !controller.Own(at) || !folder.Contains(at.Path) {
		return tree.Context{}, false
	}
	for above := at.Path.Parent(); above != folder && !above.IsRoot(); above = above.Parent() {
		if c, exists := h.tree.Lookup(above); exists && controller.Own(&c) && h.kinds.IsDevice(c.Schema.Kind) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// Part returns the kind of a context that a device created, or false for any other context.
func (h *Hub) Part(at *tree.Context) (controller.Kind, bool) {
	_, inside := h.deviceAbove(at)
	return controller.Kind{Schema: at.Schema, Controller: parts{hub: h}, Fixed: true}, inside
}

// checkPart rejects a child's schema if it has settings that the device does not give, or the name
// of a registered kind other than folder.
func (h *Hub) checkPart(schema *model.Schema, given []store.Setting) error {
	if len(schema.Settings) > 0 && len(given) == 0 {
		return model.Errorf(model.KindInvalid, "a %s is created by its device, and cannot have settings", schema.Kind)
	}
	if _, taken := h.kinds[schema.Kind]; taken && schema.Kind != controller.KindFolder {
		return model.Errorf(model.KindInvalid, "a device cannot create contexts of the kind %s, which is reserved for users", schema.Kind)
	}
	return nil
}

// Fits reports whether one of this node's contexts keeps its schema at startup. That is the case
// for a device's children, and for a device with its own shape. They get their current schema when
// the device opens.
func (h *Hub) Fits(at *tree.Context, kind *model.Schema) bool {
	_, part := h.deviceAbove(at)
	return part || h.kinds.IsDevice(kind.Kind) && devices.Fits(kind, at.Schema)
}
