package http

import "banyan/model"

var form = model.Form{
	{Setting: "url", Basic: true, Example: "https://www.example.org"},
	{Setting: "body_contains", Basic: true},
	{Setting: "body_excludes", Basic: true},
	{Setting: "poll_interval", Basic: true},
	{Setting: "method", Choices: []string{"GET", "HEAD", "POST", "PUT", "PATCH", "DELETE", "OPTIONS"}},
	{Setting: "body", Syntax: model.SyntaxLines},
	{Setting: "headers", Syntax: model.SyntaxLines},
	{Setting: "secret_headers", Syntax: model.SyntaxLines},
	{Setting: "max_body", Min: "0", Max: "4194304", Unit: "bytes"},
	{Setting: "max_redirects", Min: "0", Max: "20"},
	{Setting: "profile", Syntax: model.SyntaxProfile},
}
