package modbus

import "banyan/model"

var form = model.Form{
	{Setting: "address", Basic: true, Example: "192.0.2.20"},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "unit", Basic: true, Min: "0", Max: "255"},
	{Setting: "framing", Choices: []string{"tcp", "rtu"}},
	{Setting: "write_function", Choices: []string{"auto", "single", "multiple"}},
}
