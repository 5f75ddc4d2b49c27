package search

import "banyan/model"

var form = model.Form{
	{Setting: "text", Basic: true},
	{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
	{Setting: "path", Basic: true, Syntax: model.SyntaxPath},
	{Setting: "since", Basic: true},
	{Setting: "where", Syntax: model.SyntaxCode},
	{Setting: "log", Choices: []string{"event", "alert"}},
}
