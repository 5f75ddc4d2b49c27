package alerts

import "banyan/model"

var definitionForm = model.Form{
	{Setting: "watch", Basic: true, Syntax: model.SyntaxVariables, List: true, Example: "/devices/*:temperature"},
	{Setting: "warning_at", Basic: true, Example: "80"},
	{Setting: "critical_at", Basic: true, Example: "90"},
	{Setting: "direction", Basic: true, Choices: []string{"above", "below"}},
	{Setting: "when", Basic: true, Syntax: model.SyntaxCode, Example: "value > 80"},
	{Setting: "severity", Basic: true, Choices: []string{"debug", "info", "notice", "warning", "error", "critical", "event"}},
	{Setting: "message", Basic: true},
	{Setting: "except", Syntax: model.SyntaxVariables, List: true},
	{Setting: "missing_for", Example: "1h"},
	{Setting: "unchanged_for", Example: "6h"},
	{Setting: "notify_again_after", Example: "20h"},
	{Setting: "query", Syntax: model.SyntaxCode},
	{Setting: "clear", Syntax: model.SyntaxCode, Example: "value < 75"},
	{Setting: "log", Choices: []string{"event", "alert"}},
	{Setting: "text", Example: `"link down"`},
	{Setting: "by", Choices: []string{"path", "source", "name", "message", "node"}, Open: true, List: true},
	{Setting: "on_raise", Syntax: model.SyntaxCode},
	{Setting: "on_clear", Syntax: model.SyntaxCode},
	{Setting: "on_escalate", Syntax: model.SyntaxCode},
	{Setting: "builtin", Internal: true},
}
