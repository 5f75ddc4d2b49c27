package coap

import (
	"banyan/devices/internal/mapping"
	"banyan/model"
)

var form = model.Form{
	{Setting: "url", Basic: true, Example: "coap://sensor.example.org"},
	{Setting: "resources", Basic: true, Example: "/sensors/temp, /battery"},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "psk_identity", Basic: true},
	{Setting: "psk", Basic: true},
	mapping.FormatControl,
}
