package sso

import "banyan/model"

var oidcForm = model.Form{
	{Setting: "issuer", Basic: true, Example: "https://id.example.org/realms/staff"},
	{Setting: "client_id", Basic: true, Example: "banyan"},
	{Setting: "client_secret", Basic: true},
	{Setting: "redirect_url", Basic: true, Example: "https://banyan.example.org/"},
	{Setting: "groups", Basic: true},
	{Setting: "session_lifetime", Min: "1m", Max: "168h"},
	{Setting: "ca", Syntax: model.SyntaxLines},
}
