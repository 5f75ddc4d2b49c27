package subscription

import (
	"banyan/access"
	"banyan/model"
	"banyan/proto"
)

// Export returns the Selection for an export.
func Export(s *access.Selection) Selection { return KeyedExport(s, s.Key()) }

// KeyedExport is Export with another key.
func KeyedExport(s *access.Selection, key string) Selection { return export{s, key} }

type export struct {
	*access.Selection
	key string
}

var (
	_ Varying     = export{}
	_ Outlining   = export{}
	_ Summarizing = export{}
)

// Key identifies the selection.
func (e export) Key() string { return e.key }

// Selects reports whether a context is sent, in full or as an outline (its path and kind only).
func (e export) Selects(path model.Path, kind string) bool {
	return e.Selection.Selects(path, kind) || e.Selection.Outlines(path, kind)
}

// Outlines is true for every alert definition that is not exported itself. Unlike Selects, it does
// not depend on the definition's settings, which may change at any moment.
func (e export) Outlines(path model.Path, kind string) bool {
	return kind == access.KindAlert && !e.Selection.Selects(path, kind)
}

// Partial is true for the definitions that apply to every device, if the export omits alerts of
// devices. A consumer cannot see the export, and would otherwise read a missing alert as healthy.
func (e export) Partial(path model.Path, kind string) bool {
	ofEveryDevice := kind == access.KindAlert && (path.Base() == "device-down" || path.Base() == "checks")
	return ofEveryDevice && e.LeavesOutAlerts(path.Parent().Parent())
}

// Schema returns the part of a schema that the export shows.
func (e export) Schema(full *model.Schema) (*model.Schema, error) {
	secret := make(map[string]bool)
	for i := range full.Settings {
		secret[full.Settings[i].Name] = full.Settings[i].Secret
	}
	return proto.DeriveSchema(full, func(sort model.EntrySort, entry string) bool {
		return !e.HidesEntity(full.Kind, sort, entry, sort == model.EntrySetting && secret[entry])
	})
}
