package linkadmin

import "banyan/model"

var linkForm = model.Form{
	{Setting: "enabled", Basic: true},
	{Setting: "addresses", Basic: true},
	{Setting: "proxy", Basic: true},
	{Setting: "role", Choices: []string{"consumer", "provider"}},
	{Setting: "keep_backups", Unit: "bytes"},
	{Setting: "roots", Internal: true},
	{Setting: "invitation", Internal: true},
	{Setting: "invitation_attempt", Internal: true},
	{Setting: "approval", Internal: true},
	{Setting: "joined_with", Internal: true},
	{Setting: "joined_from", Internal: true},
	{Setting: "joined_at", Internal: true},
	{Setting: "pending_mount", Syntax: model.SyntaxCode, Example: "/sites/berlin"},
	{Setting: "peer_epoch", Internal: true},
	{Setting: "peer_restores", Internal: true},
	{Setting: "peer_left", Internal: true},
	{Setting: "peer_members", Internal: true},
}

var exportForm = model.Form{
	{Setting: "links", Basic: true, Kinds: []string{"link"}, Syntax: model.SyntaxName, List: true},
	{Setting: "preset", Basic: true, Choices: []string{"custom", "whole-tree", "alerts-only"}},
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true},
	{Setting: "related", Basic: true, Choices: []string{"true", "false"}},
	{Setting: "right", Basic: true, Choices: []string{"view", "operate", "configure", "administer"}},
	{Setting: "allow_support", Basic: true},
	{Setting: "allow_tunnel", Basic: true, Syntax: model.SyntaxCode, List: true, Example: "10.0.0.0/24:22"},
	{Setting: "root", Syntax: model.SyntaxPath},
	{Setting: "kinds", Syntax: model.SyntaxKind, List: true},
	{Setting: "except_kinds", Syntax: model.SyntaxKind, List: true},
	{Setting: "shows", Choices: []string{"settings", "variables", "functions", "none"}, List: true},
	{Setting: "events", Choices: []string{"debug", "info", "notice", "warning", "error", "critical", "none"}},
}

var mountForm = model.Form{
	{Setting: "link", Basic: true, Kinds: []string{"link"}, Syntax: model.SyntaxName},
	{Setting: "path", Basic: true, Syntax: model.SyntaxCode, Example: "/sites/berlin"},
	{Setting: "site_tags", Basic: true, Syntax: model.SyntaxLines, Example: "env=prod"},
	{Setting: "interval", Choices: []string{"live", "1m", "10m", "never"}, Open: true},
	{Setting: "memory", Unit: "bytes"},
	{Setting: "copy_events", Choices: []string{"debug", "info", "notice", "warning", "error", "critical", "none"}},
	{Setting: "copy_where", Syntax: model.SyntaxCode},
	{Setting: "enrol_paths", Syntax: model.SyntaxCode},
}
