package fleet

import "banyan/model"

var form = model.Form{
	{Setting: "sites", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/sites/*"},
	{Setting: "file", Basic: true, Syntax: model.SyntaxLines},
	{Setting: "profiles", Basic: true, Kinds: []string{"device-profile"}, Syntax: model.SyntaxName, List: true},
	{Setting: "staged", Basic: true},
	{Setting: "secrets", Syntax: model.SyntaxLines},
	{Setting: "renewed", Internal: true},
}
