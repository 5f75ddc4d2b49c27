package devices

import (
	"fmt"
	"maps"
	"slices"

	"banyan/model"
)

// Settings are the settings of one device by name.
type Settings map[string]model.Value

// Resolve validates given against a completed schema and fills in defaults. The result has every
// declared setting; one with neither a default nor a given value has no value. An undeclared name,
// a wrong type or a value outside of its range gives an error that names the setting.
// given is not modified.
func Resolve(schema *model.Schema, given Settings) (Settings, error) {
	for _, name := range slices.Sorted(maps.Keys(given)) {
		if schema.SettingIndex(name) < 0 {
			return nil, BadSetting(name, "a %s has no such setting", schema.Kind)
		}
	}
	resolved := make(Settings, len(schema.Settings))
	for _, s := range schema.Settings {
		v := given[s.Name]
		if v.IsNone() {
			v = s.Default
		}
		if !v.IsNone() && v.Type() != s.Type {
			return nil, BadSetting(s.Name, "it is a %s, not a %s", s.Type, v.Type())
		}
		if err := schema.Form.Check(s.Name, v); err != nil {
			return nil, err
		}
		resolved[s.Name] = v
	}
	return resolved, nil
}

// BadSetting returns the error for an invalid setting. The text says what is wrong, and must never
// include a secret.
func BadSetting(name, format string, args ...any) error {
	return &model.Error{Kind: model.KindInvalid, Name: name, Detail: fmt.Sprintf(format, args...)}
}

func equalSettings(a, b Settings) bool { return maps.EqualFunc(a, b, model.Value.Equal) }
