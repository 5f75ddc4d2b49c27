package queues

import "banyan/model"

var form = model.Form{
	{Setting: "max_attempts", Basic: true},
	{Setting: "ordered", Basic: true},
	{Setting: "push_url", Basic: true},
	{Setting: "reserve_timeout", Min: "100ms", Max: "12h"},
	{Setting: "dedup_window", Min: "1s", Max: "168h"},
	{Setting: "max_bytes", Unit: "bytes"},
	{Setting: "push_headers", Syntax: model.SyntaxLines},
	{Setting: "push_ca", Syntax: model.SyntaxLines},
}
