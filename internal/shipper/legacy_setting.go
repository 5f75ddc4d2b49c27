package shipper

import "banyan/model"

// SettingName names the setting that turns these formats on. What existed in release 0.4.0 has it off,
// because its rules may rely on the earlier reading.
const SettingName = "shipper_formats"

// Setting declares it.
func Setting(description string) model.Setting {
	return model.Setting{
		Name: SettingName, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightConfigure,
		Description: description + " Off by default if this context was created by release 0.4.0 or earlier.",
	}
}
