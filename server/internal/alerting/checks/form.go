package checks

import "banyan/model"

var overrideForm = model.Form{
	{Setting: "check", Basic: true, Syntax: model.SyntaxCheck, Example: "temperature"},
	{Setting: "target", Basic: true, Syntax: model.SyntaxPath},
	{Setting: "warning", Basic: true, Example: "60"},
	{Setting: "critical", Basic: true},
	{Setting: "enabled", Basic: true},
	{Setting: "severity", Choices: model.SeverityNames()},
}
