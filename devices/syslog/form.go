package syslog

import "banyan/model"

var form = model.Form{
	{Setting: "udp", Basic: true, Example: "0.0.0.0:514"},
	{Setting: "tcp", Basic: true},
	{Setting: "tls", Basic: true},
	{Setting: "certificate", Syntax: model.SyntaxLines},
	{Setting: "key", Syntax: model.SyntaxLines},
	{Setting: "client_ca", Syntax: model.SyntaxLines},
	{Setting: "max_message", Min: "480", Max: "65536", Unit: "bytes"},
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "encoding", Choices: []string{"auto", "gbk", "shift_jis", "windows-1251"}, Open: true},
}
