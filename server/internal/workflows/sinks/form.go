package sinks

import (
	"slices"

	"banyan/model"
)

var commonForm = model.Form{
	{Setting: "data", Basic: true, Choices: []string{"events", "alerts", "history", "alert-log"}},
	{Setting: "start", Basic: true, Choices: []string{"oldest", "now"}},
	{Setting: "path", Syntax: model.SyntaxPath},
	{Setting: "where", Syntax: model.SyntaxCode},
	{Setting: "paths", Syntax: model.SyntaxPatterns, List: true},
}

var serverForm = model.Form{
	{Setting: "tls", Basic: true},
	{Setting: "username", Basic: true, Example: "banyan"},
	{Setting: "password", Basic: true},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: "certificate", Syntax: model.SyntaxLines},
	{Setting: "key", Syntax: model.SyntaxLines},
}

func addressForm(port string) model.Form {
	return model.Form{{Setting: "address", Basic: true, Example: "data.example.org:" + port}}
}

var postgresForm = slices.Concat(addressForm("5432"), serverForm, model.Form{
	{Setting: "database", Basic: true},
})

var kafkaForm = slices.Concat(addressForm("9092"), serverForm, model.Form{
	{Setting: "topic", Basic: true},
	{Setting: "mechanism", Choices: []string{"scram-sha-512", "scram-sha-256", "plain"}},
})

var natsForm = slices.Concat(addressForm("4222"), serverForm, model.Form{
	{Setting: "subject", Basic: true},
	{Setting: "credentials", Syntax: model.SyntaxLines},
})

var parquetForm = model.Form{
	{Setting: "directory", Basic: true},
}
