package bacnet

import (
	"banyan/internal/command"
	"banyan/model"
)

var form = model.Form{
	{Setting: "instance", Basic: true, Min: "0", Max: "4194302", Example: "1234"},
	{Setting: "address", Basic: true, Example: "192.0.2.10"},
	{Setting: "alarms", Basic: true, Choices: []string{"read", "register", "off"}},
	{Setting: "objects", Example: "analog-*, binary-output-3"},
	{Setting: "network_rate", Min: "1", Max: "10000"},
	command.StrictControl,
}
