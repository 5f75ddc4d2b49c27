package devicehub

import (
	"banyan/devices"
	"banyan/model"
	"banyan/proto"
	"banyan/tree"
)

// KeepShape returns the schema for a context whose kind has new settings in this version. A device
// keeps the variables of its profile, so that their last values outlast the upgrade: one that sends
// its values may not do so again for a day. It gets its current shape when it opens.
func (h *Hub) KeepShape(at *tree.Context, kind *model.Schema) *model.Schema {
	if !h.kinds.IsDevice(kind.Kind) || len(at.Schema.Variables) <= len(kind.Variables) {
		return kind
	}

	shape := *at.Schema
	shape.Settings = kind.Settings
	if encoded, err := proto.NewSchema(shape); err == nil && devices.Fits(kind, encoded) {
		return encoded
	}
	return kind
}

// KeepValues reads the last values of a device that is about to be rebound. The result puts them back.
func (h *Hub) KeepValues(before *tree.Context) (restore func()) {
	if !h.kinds.IsDevice(before.Schema.Kind) {
		return func() {}
	}

	latest := h.tree.Latest([]tree.SlotRun{before.Slots})
	return func() {
		if after, exists := h.tree.Lookup(before.Path); exists {
			carryValues(h.tree, &latest, before, &after)
		}
	}
}
