package devicehub

import (
	"banyan/devices"
	"banyan/internal/shipper"
	"banyan/model"
	"banyan/tree"
)

// defaults040 returns the defaults with which a device from release 0.4.0 reads logs as it did.
func defaults040(kind *model.Schema) map[string]model.Value {
	if kind.SettingIndex(shipper.SettingName) < 0 {
		return nil
	}
	return shipper.Defaults040()
}

// addEarlierDefaults spells those settings out, since a driver knows only today's defaults.
func addEarlierDefaults(to devices.Settings, c *tree.Context) {
	for name := range defaults040(c.Schema) {
		to[name] = c.SettingNamed(name)
	}
}

// keepDefaults returns the schema for a device whose driver asks for one: with the earlier defaults, if
// the device has them. The kinds with such defaults have no shapes.
func (h *Hub) keepDefaults(bound, wanted *model.Schema) *model.Schema {
	if kind := h.all[wanted.Kind]; kind.Earlier != nil && wanted.Hash == kind.Schema.Hash {
		return kind.SchemaAfter(bound, h.origin)
	}
	return wanted
}
