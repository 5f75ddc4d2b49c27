package models

import "banyan/model"

var form = model.Form{
	{Setting: "formulas", Basic: true, Syntax: model.SyntaxLines, Example: `power [kW] = sum(values("/devices/*:power"))`},
	{Setting: "interval", Min: "100ms", Max: "24h"},
	{Setting: "receiver", Kinds: []string{"metrics-receiver"}},
}
