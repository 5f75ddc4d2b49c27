package simulator

import "banyan/model"

var form = model.Form{
	{Setting: "points", Basic: true, Min: "0", Max: "1000000"},
	{Setting: "poll_interval", Basic: true},
	{Setting: "group_size", Min: "1", Max: "1000"},
	{Setting: "mode", Choices: []string{"counter", "sine", "random"}},
	{Setting: "fail_ratio", Min: "0", Max: "1"},
}
