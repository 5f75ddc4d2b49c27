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
// underscore appended. Of a driver that is no Reserver, only the setting encoding yields.
func (k kind) yieldToPoints(shape *model.Schema, settings Settings) (*model.Schema, error) {
	reserver, isReserver := k.driver.(Reserver)
	yields := func(name string) bool {
		return name == EncodingSetting.Name || isReserver && !slices.Contains(reserver.Reserved(), name)
	}
	own := len(k.driver.Schema().Variables)
	if len(shape.Variables) <= own {
		return shape, nil
	}
	out := shape
	for _, point := range shape.Variables[own:] {
		setting := out.SettingIndex(point.Name)
		variable := out.VariableIndex(point.Name)
		if setting < 0 && variable >= own || !yields(point.Name) {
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
