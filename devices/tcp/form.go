package tcp

import "banyan/model"

var form = model.Form{
	{Setting: "address", Basic: true, Example: "mail.example.org:25"},
	{Setting: "tls", Basic: true},
	{Setting: "starttls", Basic: true, Choices: []string{"smtp", "imap", "pop3", "ftp", "ldap", "postgres"}},
	{Setting: "wanted", Choices: []string{"open", "closed"}},
	{Setting: "send", Syntax: model.SyntaxLines},
	{Setting: "expect_pattern", Syntax: model.SyntaxCode},
}
