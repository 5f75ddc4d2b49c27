package fleet

import "banyan/model"

var form = model.Form{
	{Setting: "sites", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/sites/*"},
	{Setting: "file", Basic: true, Syntax: model.SyntaxLines, Example: "contexts: {/devices/web: {settings: {poll_interval: 30s}}}"},
	{Setting: "profiles", Basic: true, Kinds: []string{"device-profile"}, Syntax: model.SyntaxName, List: true},
	{Setting: "staged", Basic: true, Choices: []string{"true", "false"}},
	{Setting: "secrets", Syntax: model.SyntaxLines, Example: "community: s3cret"},
	{Setting: "renewed", Internal: true},
	{Setting: "file_revision", Internal: true},
}
