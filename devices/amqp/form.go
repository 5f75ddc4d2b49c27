package amqp

import (
	"banyan/devices/internal/mapping"
	"banyan/model"
)

var form = model.Form{
	{Setting: "url", Basic: true, Example: "amqps://broker.example.org"},
	{Setting: "queue", Basic: true, Example: "readings"},
	{Setting: "user", Basic: true},
	{Setting: "password", Basic: true},
	{Setting: "store_as", Basic: true, Choices: []string{"events", "values"}},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, When: "store_as=values"},
	mapping.FormatControl,
}
