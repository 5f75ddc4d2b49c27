package correlation

import "banyan/model"

var processorForm = model.Form{
	{Setting: "when", Basic: true, Syntax: model.SyntaxCode, Example: `path == "/devices/syslog"`},
	{Setting: "parse", Basic: true, Choices: []string{"logfmt", "json", "cef", "regexp", "grok"}},
	{Setting: "pattern", Basic: true, Syntax: model.SyntaxCode, When: "parse=regexp,grok"},
	{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
	{Setting: "drop", Basic: true},
	{Setting: "match", Choices: []string{"source", "name", "path"}, Open: true},
	{Setting: "contexts", Syntax: model.SyntaxPatterns, List: true},
}

var ruleForm = model.Form{
	{Setting: "when", Basic: true, Syntax: model.SyntaxCode, Example: "severity >= warning"},
	{Setting: "count", Basic: true, Min: "1", Max: "10000"},
	{Setting: "window", Basic: true, Min: "1s", Max: "744h"},
	{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
	{Setting: "message", Basic: true},
	{Setting: "pattern", Syntax: model.SyntaxCode},
	{Setting: "by", Choices: []string{"source", "name", "path", "node"}, Open: true, List: true},
	{Setting: "then", Syntax: model.SyntaxCode},
	{Setting: "unless", Syntax: model.SyntaxCode},
	{Setting: "log", Choices: []string{"event", "alert"}},
	{Setting: "late", Choices: []string{"tell", "ignore"}},
}
