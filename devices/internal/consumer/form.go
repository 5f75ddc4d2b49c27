package consumer

import (
	"banyan/devices"
	"banyan/model"
)

// Form describes the settings that all consumers of streams have.
var Form = model.Form{
	{Setting: "group", Basic: true},
	{Setting: "start", Basic: true, Choices: []string{"oldest", "now"}},
	{Setting: "tls", Basic: true},
	{Setting: "username", Basic: true},
	{Setting: "password", Basic: true},
	{Setting: "format", Choices: []string{"auto", "json", "syslog", "text"}},
	devices.EncodingControl,
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "certificate", Syntax: model.SyntaxLines},
	{Setting: "key", Syntax: model.SyntaxLines},
}
