package flows

import "banyan/model"

var form = model.Form{
	{Setting: "listen", Basic: true},
	{Setting: "window", Min: "1s", Max: "1h"},
	{Setting: "group_by", Choices: []string{"source", "destination", "protocol", "source_port", "destination_port", "input", "output", "exporter"}, List: true},
	{Setting: "top", Min: "1", Max: "10000"},
}
