package displays

import "banyan/model"

var form = model.Form{
	{Setting: "paths", Basic: true, Syntax: model.SyntaxPatterns, List: true, Example: "/devices"},
	{Setting: "playlist", Basic: true, Syntax: model.SyntaxCode},
	{Setting: "dwell", Min: "2s", Max: "24h"},
}
