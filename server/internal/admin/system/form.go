package system

import "banyan/model"

var form = model.Form{
	{Setting: "log_level", Choices: []string{"trace", "debug", "info", "warn", "error", "off"}, Open: true},
	{Setting: "log_format", Choices: []string{"text", "json"}},
	{Setting: "attached_to", Kinds: []string{"device"}, List: true},
	{Setting: "audit_keep_rows", Min: "1000", Max: "100000000"},
	{Setting: "audit_keep", Min: "24h", Max: "876000h"},
	{Setting: "changes_keep", Min: "24h", Max: "87600h"},
	{Setting: "changes_keep_bytes", Min: "1048576", Max: "268435456", Unit: "bytes"},
	{Setting: "backup_keep", Min: "1", Max: "1000"},
}
