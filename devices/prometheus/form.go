package prometheus

import "banyan/model"

var form = model.Form{
	{Setting: "url", Basic: true, Example: "http://web1.example.org:9100/metrics"},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "metric_relabel_configs", Syntax: model.SyntaxLines},
}
