package nats

import (
	"slices"

	"banyan/devices/internal/consumer"
	"banyan/model"
)

var form = slices.Concat(model.Form{
	{Setting: "address", Basic: true, Example: "nats.example.org:4222"},
	{Setting: "stream", Basic: true, Example: "LOGS"},
	{Setting: "subject", Example: "logs.>"},
	{Setting: "ack_wait", Min: "1s", Max: "30m"},
	{Setting: "credentials", Syntax: model.SyntaxLines},
}, consumer.Form)
