package tasks

import "banyan/model"

var form = model.Form{
	{Setting: "schedule", Basic: true, Syntax: model.SyntaxCron},
	{Setting: "script", Syntax: model.SyntaxLines},
	{Setting: "timezone", Syntax: model.SyntaxTimeZone},
	{Setting: "catch_up", Min: "1m", Max: "720h"},
	{Setting: "on_event", Syntax: model.SyntaxCode},
	{Setting: "on_alert", Syntax: model.SyntaxPatterns, Kinds: []string{"alert"}, List: true},
	{Setting: "on_alert_clear", Syntax: model.SyntaxPatterns, Kinds: []string{"alert"}, List: true},
	{Setting: "queue", Kinds: []string{"queue"}},
	{Setting: "timeout", Min: "100ms", Max: "1h"},
	{Setting: "memory", Min: "16", Max: "1024", Unit: "MiB"},
	{Setting: "concurrency", Min: "1", Max: "4"},
	{Setting: "retries", Min: "0", Max: "20"},
	{Setting: "keep_runs", Min: "1", Max: "1000"},
}
