package devicehub

import (
	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// addEarlierDefaults spells out the settings whose defaults a release has changed, since a driver knows
// only today's.
func (h *Hub) addEarlierDefaults(to devices.Settings, c *tree.Context) {
	for _, name := range h.all[c.Schema.Kind].ChangedDefaults() {
		to[name] = c.SettingNamed(name)
	}
}

// keepDefaults returns the schema for a device whose driver asks for one: with the earlier defaults, if
// the device has them. The kinds with such defaults have no shapes.
func (h *Hub) keepDefaults(bound, wanted *model.Schema) *model.Schema {
	if kind := h.all[wanted.Kind]; kind.Earlier != nil && wanted.Hash == kind.Schema.Hash {
		return kind.SchemaFor(bound)
	}
	return wanted
}
