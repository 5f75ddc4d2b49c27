package zabbix

import "banyan/model"

var form = model.Form{
	{Setting: "address", Basic: true, Example: "web1.example.org"},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, List: true},
	{Setting: "max_rows", Min: "1", Max: "10000"},
	{Setting: "allowed_commands", Syntax: model.SyntaxLines},
	{Setting: "secret_macros", Syntax: model.SyntaxLines},
}
