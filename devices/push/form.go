package push

import (
	"banyan/devices/internal/mapping"
	"banyan/model"
)

var form = model.Form{
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "stale_after", Basic: true},
	{Setting: "offline_after", Basic: true},
	{Setting: SettingHours, Syntax: model.SyntaxHours},
	{Setting: SettingTimezone, Syntax: model.SyntaxTimeZone},
	{Setting: SettingKeyHash, Internal: true},
	mapping.FormatControl,
}
