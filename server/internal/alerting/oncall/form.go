package oncall

import "banyan/model"

var form = model.Form{
	{Setting: "users", Basic: true, Kinds: []string{"user"}, Syntax: model.SyntaxName, List: true},
	{Setting: "shift", Basic: true},
	{Setting: "start", Basic: true},
	{Setting: "timezone", Basic: true, Syntax: model.SyntaxTimeZone},
	{Setting: "hours", Syntax: model.SyntaxHours},
	{Setting: "overrides", Internal: true},
}
