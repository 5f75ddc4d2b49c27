package dashboards

import "banyan/model"

var form = model.Form{
	{Setting: "description", Basic: true},
	{Setting: "range", Basic: true, Min: "1m", Max: "366d"},
	{Setting: "widgets", Syntax: model.SyntaxLines},
	{Setting: "variables", Syntax: model.SyntaxLines},
}
