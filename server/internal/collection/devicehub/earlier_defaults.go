package devicehub

import (
	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// addEarlierDefaults explicitly sets the settings whose defaults a release has changed, since a
// driver knows only the current defaults.
func (h *Hub) addEarlierDefaults(to devices.Settings, c *tree.Context) {
	for _, name := range h.allKinds[c.Schema.Kind].ChangedDefaults() {
		to[name] = c.SettingNamed(name)
	}
}

// keepDefaults returns the schema to bind when a driver asks for wanted. If the device has the earlier
// defaults, they are preserved. The kinds with such defaults have no per-device variables.
func (h *Hub) keepDefaults(bound, wanted *model.Schema) *model.Schema {
	if kind := h.allKinds[wanted.Kind]; kind.Earlier != nil && wanted.Hash == kind.Schema.Hash {
		return kind.SchemaFor(bound)
	}
	return wanted
}
