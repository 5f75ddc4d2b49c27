package signin

import "banyan/model"

var oidcForm = model.Form{
	{Setting: "issuer", Basic: true, Example: "https://id.example.org/realms/staff"},
	{Setting: "client_id", Basic: true, Example: "banyan"},
	{Setting: "client_secret", Basic: true},
	{Setting: "redirect_url", Basic: true, Example: "https://banyan.example.org/"},
	{Setting: "groups", Basic: true},
	{Setting: "session_lifetime", Min: "1m", Max: "168h"},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: settingOffline, Choices: offlineChoices},
}

var ldapForm = model.Form{
	{Setting: settingURL, Basic: true, Example: "ldaps://dc1.example.org"},
	{Setting: settingBaseDN, Basic: true, Example: "dc=example,dc=org"},
	{Setting: settingBindDN, Basic: true},
	{Setting: settingBindPassword, Basic: true},
	{Setting: settingGroups, Basic: true},
	{Setting: settingCA, Basic: true, Syntax: model.SyntaxLines},
	{Setting: settingUserFilter, Syntax: model.SyntaxCode},
	{Setting: settingGroupFilter, Syntax: model.SyntaxCode},
	{Setting: settingBindTimeout, Min: "1s", Max: "2m"},
	{Setting: settingLifetime, Min: "1m", Max: "168h"},
}
