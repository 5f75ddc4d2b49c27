package mqtt

import (
	"banyan/internal/command"
	"banyan/model"
)

var form = model.Form{
	{Setting: "url", Basic: true, Example: "mqtts://broker.example.org"},
	{Setting: "topics", Basic: true, Example: "plant/#"},
	{Setting: "sleeping", Syntax: model.SyntaxCode, Example: "garden/#=1h"},
	{Setting: "plain_data", Syntax: model.SyntaxCode, Example: "line1/status, ups:online"},
	{Setting: "ignore_topics", Syntax: model.SyntaxCode, Example: "homeassistant/#"},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "user", Basic: true},
	{Setting: "password", Basic: true},
	{Setting: "max_topics", Min: "1", Max: "20000"},
	{Setting: "mqtt_version", Choices: []string{"auto", "5", "3.1.1", "3.1"}},
	command.StrictControl,
}
