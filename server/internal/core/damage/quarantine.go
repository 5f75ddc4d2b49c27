package damage

import (
	"maps"
	"slices"
	"time"

	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// unreadable stands in for a damaged text. It is no path, pattern, condition or name.
var unreadable = model.String("(damaged)")

// denyAll is a list of rules that ends the search for a matching rule, so that a role's damaged
// exceptions do not let a later role decide.
var denyAll = model.TableValue(&model.Table{
	Columns: []model.Column{{Name: "pattern", Type: model.TypeString}, {Name: "right", Type: model.TypeString}},
	Rows:    [][]model.Value{{model.String("/**"), model.String("none")}},
})

// Switches has the settings that stop a context whose kind has no setting "enabled".
var Switches = map[string]map[string]model.Value{
	controller.KindExport:  {controller.SettingLinks: unreadable, controller.SettingLink: model.String("")},
	controller.KindRole:    {"rules": denyAll},
	controller.KindForeign: {"rules": denyAll},
	controller.KindToken:   {"expires": model.Instant(1)},
	"accepted-hole":        {"paths": unreadable},
	"display":              {"paths": unreadable},
	"history-copy":         {"paths": unreadable},
	"history-policy":       {"paths": unreadable},
	"history-unit":         {"paths": unreadable},
	"meter-type":           {"meter_type": unreadable}, // so that reports mark its meters
	"prometheus-targets":   {"static_configs": unreadable},
	"remote-write":         {"paths": unreadable},
}

// quarantine changes the tree's copy of a context, so that it grants, does and deletes nothing. The
// stored values stay as they are.
func (s *service) quarantine(put *tree.Put, damaged []string) {
	kind := put.Schema.Kind
	values := map[string]model.Value{"enabled": model.Bool(false)}
	for _, name := range damaged {
		if at := put.Schema.SettingIndex(name); at >= 0 && name != "enabled" {
			values[name] = standIn(&put.Schema.Settings[at], s.env.Kinds.Declared(kind).Declared(name).Means, s.env.Kinds[kind].Fixed)
		}
	}
	maps.Copy(values, Switches[kind])

	settings := slices.Grow(put.Settings, len(put.Schema.Settings))[:len(put.Schema.Settings)]
	for i := range settings {
		declared := &put.Schema.Settings[i]
		if v, given := values[declared.Name]; given && !declared.Secret && v.Type() == declared.Type {
			settings[i] = v
		}
	}
	put.Settings = settings
}

// Limits that are never reached, and leave room for arithmetic.
const (
	longest = 100 * 365 * 24 * time.Hour
	largest = 1<<46 + 1<<30 // large in 32 bits too
)

// standIn returns the most cautious value of a damaged setting, or none if its default has to do. The
// node cannot do without a fixed context, so its texts are empty instead of invalid.
func standIn(s *model.Setting, means model.Meaning, fixed bool) model.Value {
	switch {
	case s.Type == model.TypeDuration && means.Has(model.Retention):
		return model.Duration(longest)
	case s.Type == model.TypeInt64 && means.Has(model.Retention):
		return model.Int64(largest)
	case s.Type == model.TypeBool:
		return model.Bool(means.Has(model.Safeguard))
	case s.Type != model.TypeString:
		return model.Value{}
	case fixed, means.Has(model.Risk), means.Has(model.HoldsAddress):
		return model.String("")
	}
	return unreadable
}
