package exec

import (
	"slices"

	"banyan/devices"
	"banyan/model"
)

var programForm = model.Form{
	{Setting: "program", Basic: true},
	{Setting: "arguments", Basic: true, Syntax: model.SyntaxLines},
	{Setting: "environment", Syntax: model.SyntaxLines},
	{Setting: "secret_environment", Syntax: model.SyntaxLines},
	devices.EncodingControl,
}

var form = slices.Concat(programForm, model.Form{
	{Setting: "points", Basic: true, Syntax: model.SyntaxLines, Example: "temperature:float64:°C"},
})
