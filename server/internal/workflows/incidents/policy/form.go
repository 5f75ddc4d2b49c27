package policy

import "banyan/model"

var form = model.Form{
	{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "group_by", Basic: true, Choices: []string{"cause", "site", "definition"}, Open: true, List: true},
	{Setting: "owner", Basic: true, Syntax: model.SyntaxOwner, Kinds: []string{"user", "rota"}},
	{Setting: "procedure", Basic: true, Kinds: []string{"procedure"}},
	{Setting: "definitions", Syntax: model.SyntaxPatterns, Kinds: []string{"alert"}, List: true},
}

var procedureForm = model.Form{
	{Setting: "steps", Basic: true, Syntax: model.SyntaxLines, Example: "Stop the pump => set {path}:setpoint 0"},
}
