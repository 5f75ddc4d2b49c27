package shipper

import "banyan/model"

// SettingName names the setting that turns these formats on.
const SettingName = "shipper_formats"

// Setting declares the setting.
func Setting(description string) model.Setting {
	return model.Setting{
		Name: SettingName, Means: model.Plain, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightConfigure,
		Description: description,
	}
}
