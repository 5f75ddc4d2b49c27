package dns

import "banyan/model"

var form = model.Form{
	{Setting: "server", Basic: true, Example: "192.0.2.53"},
	{Setting: "name", Basic: true, Example: "www.example.org"},
	{Setting: "type", Basic: true, Choices: []string{"A", "AAAA", "MX", "TXT", "NS", "SOA", "PTR", "SRV", "CNAME", "CAA"}},
	{Setting: "transport", Choices: []string{"udp", "tcp", "tls"}},
	{Setting: "attempts", Min: "1", Max: "10"},
	{Setting: "expected_rcode", Choices: []string{"NOERROR", "NODATA", "NXDOMAIN", "REFUSED"}, Open: true},
	{Setting: "expected_answers", Syntax: model.SyntaxLines},
}
