package sql

import "banyan/model"

var form = model.Form{
	{Setting: "url", Basic: true, Example: "postgres://db.example.org/postgres"},
	{Setting: "user", Basic: true, Example: "banyan"},
	{Setting: "password", Basic: true},
	{Setting: "tls", Basic: true},
	{Setting: "profile", Syntax: model.SyntaxProfile},
	{Setting: "queries", Syntax: model.SyntaxLines},
	{Setting: "max_rows", Min: "1", Max: "10000"},
}
