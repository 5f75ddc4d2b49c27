package snmptrap

import "banyan/model"

var form = model.Form{
	{Setting: "listen", Basic: true},
	{Setting: "communities", Basic: true, Syntax: model.SyntaxLines, Example: "public"},
	{Setting: "auth_protocol", Choices: []string{"none", "md5", "sha", "sha224", "sha256", "sha384", "sha512"}},
	{Setting: "priv_protocol", Choices: []string{"none", "des", "aes", "aes192", "aes256", "aes192c", "aes256c"}},
	{Setting: "users", Syntax: model.SyntaxLines},
	{Setting: "severity", Choices: model.SeverityNames(), Open: true},
	{Setting: "encoding", Choices: []string{"auto", "gbk", "shift_jis", "windows-1251"}, Open: true},
}
