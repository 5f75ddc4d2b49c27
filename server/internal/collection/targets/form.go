package targets

import "banyan/model"

var form = model.Form{
	{Setting: "static_configs", Basic: true, Syntax: model.SyntaxLines, Example: "- targets: [web1:9100, web2:9100]"},
	{Setting: "files", Basic: true},
	{Setting: "url", Basic: true, Syntax: model.SyntaxLines},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, Kinds: []string{"prometheus"}},
	{Setting: "refresh_interval", Min: "1s", Max: "24h"},
	{Setting: "scheme", Choices: []string{"http", "https"}},
	{Setting: "params", Syntax: model.SyntaxLines, Example: "module: [http_2xx]"},
	{Setting: "relabel_configs", Syntax: model.SyntaxLines, Example: "- {source_labels: [__address__], target_label: instance}"},
	{Setting: "metric_relabel_configs", Syntax: model.SyntaxLines},
	{Setting: "source_ca", Syntax: model.SyntaxLines},
	{Setting: "ca", Syntax: model.SyntaxLines},
	{Setting: "client_certificate", Syntax: model.SyntaxLines},
	{Setting: "client_key", Syntax: model.SyntaxLines},
}
