package ping

import "banyan/model"

var form = model.Form{
	{Setting: "host", Basic: true, Example: "192.0.2.1"},
	{Setting: "family", Choices: []string{"any", "ipv4", "ipv6"}},
	{Setting: "probes", Min: "1", Max: "100"},
	{Setting: "size", Min: "16", Max: "8972", Unit: "bytes"}, // the most that fits in a 9000-byte jumbo frame
}
