package kafka

import (
	"slices"

	"banyan/devices/internal/consumer"
	"banyan/model"
)

var form = slices.Concat(model.Form{
	{Setting: "address", Basic: true, Example: "kafka.example.org:9093"},
	{Setting: "topic", Basic: true, Example: "logs"},
	{Setting: "mechanism", Choices: []string{"scram-sha-512", "scram-sha-256", "plain"}},
	{Setting: "session_timeout", Min: "1s", Max: "30m"},
}, consumer.Form)
