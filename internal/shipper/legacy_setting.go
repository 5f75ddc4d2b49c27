package shipper

import "banyan/model"

// SettingName names the setting that turns these formats on. It is off in contexts that existed in release
// 0.4.0, because their rules may rely on how lines were parsed then.
const SettingName = "shipper_formats"

// Setting declares the setting.
func Setting(description string) model.Setting {
	return model.Setting{
		Name: SettingName, Type: model.TypeBool, Default: model.Bool(true), Right: model.RightConfigure,
		Description: description + " Off by default if this context was created by release 0.4.0 or earlier.",
	}
}
