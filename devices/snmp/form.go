package snmp

import "banyan/model"

var settingsForm = model.Form{
	{Setting: "address", Basic: true, Example: "192.0.2.1"},
	{Setting: "version", Basic: true, Choices: []string{"1", "2c", "3"}},
	{Setting: "community", Basic: true, When: "version=1,2c"},
	{Setting: "user", Basic: true, When: "version=3"},
	{Setting: "auth_protocol", Basic: true, Choices: []string{"none", "md5", "sha", "sha224", "sha256", "sha384", "sha512"}, When: "version=3"},
	{Setting: "auth_password", Basic: true, When: "version=3"},
	{Setting: "priv_protocol", Basic: true, Choices: []string{"none", "des", "aes", "aes192", "aes256", "aes192c", "aes256c"}, When: "version=3"},
	{Setting: "priv_password", Basic: true, When: "version=3"},
	{Setting: "profile", Syntax: model.SyntaxProfile, List: true},
	{Setting: "max_rows", Min: "1", Max: "50000"},
	{Setting: "max_oids", Min: "1", Max: "128"},
	{Setting: "max_repetitions", Min: "0", Max: "200"},
	{Setting: "retries", Min: "0", Max: "10"},
	{Setting: "encoding", Choices: []string{"auto", "gbk", "shift_jis", "windows-1251"}, Open: true},
}
