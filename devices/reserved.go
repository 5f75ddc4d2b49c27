package devices

import (
	"slices"

	"banyan/model"
)

// Reserver is a driver whose devices get variables from profiles. A profile's points share one
// namespace with the driver's settings and variables. A name that a new version of the driver adds
// must not break a profile that already uses it, so points may use any name that is not reserved.
type Reserver interface {
	Driver

	// Reserved lists the names of the driver's settings and variables that points may not use.
	// Never add to this list.
	Reserved() []string
}

// yieldToPoints resolves name conflicts in a shape in favour of the profile's points. A conflicting
// setting is removed, and so stays at its default. A conflicting variable of the driver gets an
// underscore appended.
func (k kind) yieldToPoints(shape *model.Schema, settings Settings) (*model.Schema, error) {
	reserver, yields := k.driver.(Reserver)
	own := len(k.driver.Schema().Variables)
	if !yields || len(shape.Variables) <= own {
		return shape, nil
	}
	reserved, out := reserver.Reserved(), shape
	for _, point := range shape.Variables[own:] {
		setting := out.SettingIndex(point.Name)
		variable := out.VariableIndex(point.Name)
		if setting < 0 && variable >= own || slices.Contains(reserved, point.Name) {
			continue
		}
		out = new(*out)
		if setting >= 0 {
			if v := settings[point.Name]; !v.IsNone() && !v.Equal(out.Settings[setting].Default) {
				return nil, BadSetting(point.Name, "the profile has a point of this name: rename the point to use the setting")
			}
			out.Settings = slices.Delete(slices.Clone(out.Settings), setting, setting+1)
			continue
		}
		name := point.Name
		for out.VariableIndex(name) >= 0 {
			name += "_"
		}
		out.Variables = slices.Clone(out.Variables)
		out.Variables[variable].Name = name
	}
	return out, nil
}

// settingsNotShadowed returns the settings of a kind, without those named like a variable of shape.
func settingsNotShadowed(kind, shape *model.Schema) []model.Setting {
	return slices.DeleteFunc(slices.Clone(kind.Settings), func(s model.Setting) bool { return shape.VariableIndex(s.Name) >= 0 })
}
