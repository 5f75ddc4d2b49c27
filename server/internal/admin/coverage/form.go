package coverage

import "banyan/model"

var form = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/devices"},
	{Setting: "aspect", Basic: true, Choices: []string{"watched", "notified", "routes", "settings", "history"}},
	{Setting: "reason", Basic: true, Example: "It is a test bench."},
}
