package desks

import "banyan/model"

var form = model.Form{
	{Setting: "preset", Basic: true, Choices: []string{"servicenow", "jira", "zammad", "redmine"}},
	{Setting: "url", Basic: true, Example: "https://desk.example.org"},
	{Setting: "token", Basic: true},
	{Setting: "username", Basic: true, When: "preset=servicenow,jira"},
	{Setting: "password", Basic: true, When: "preset=servicenow"},
	{Setting: "project", Basic: true},
	{Setting: "automatic", Basic: true},
	{Setting: "severity", Basic: true, Choices: model.SeverityNames()},
	{Setting: "fields", Syntax: model.SyntaxLines},
	{Setting: "resolve_fields", Syntax: model.SyntaxLines},
	{Setting: "markup", Choices: []string{"textile", "markdown"}},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: "paths", Syntax: model.SyntaxPatterns, List: true},
	{Setting: "poll_interval", Min: "1s", Max: "1h"},
	{Setting: "comment_interval", Min: "0s", Max: "1h"},
	{Setting: "search_lag", Min: "1s", Max: "1h"},
	{Setting: "timeout", Min: "100ms", Max: "1h"},
}
