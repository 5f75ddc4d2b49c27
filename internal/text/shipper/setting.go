package shipper

import "banyan/model"

// SettingName names the setting that turns these formats on.
const SettingName = "shipper_formats"

// Setting declares the setting.
func Setting(description string) model.Setting {
	return model.Option(SettingName, model.Plain, model.Bool(true), description)
}
