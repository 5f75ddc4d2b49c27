package logfile

import "banyan/model"

var form = model.Form{
	{Setting: "path", Basic: true, Example: "/var/log/app/*.log"},
	{Setting: "format", Basic: true, Choices: []string{"auto", "line", "syslog", "apache", "json", "pattern"}},
	{Setting: "pattern", Basic: true, Syntax: model.SyntaxCode, When: "format=pattern"},
	{Setting: "multiline", Syntax: model.SyntaxCode},
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "encoding", Choices: []string{"auto", "utf-8", "utf-16le", "windows-1251", "windows-1252", "shift_jis"}, Open: true},
	{Setting: "date_order", Choices: []string{"dmy", "mdy", "ymd"}},
}
