package broker

import (
	"banyan/devices"
	"banyan/internal/command"
	"banyan/model"
)

var form = model.Form{
	{Setting: "listen", Basic: true, Example: "127.0.0.1:1883"},
	{Setting: "listen_tls", Basic: true, Example: "0.0.0.0:8883"},
	{Setting: "profiles", Basic: true, Syntax: model.SyntaxCode, Example: "plant/+=press"},
	{Setting: "payload_formats", Syntax: model.SyntaxCode},
	{Setting: "sleeping", Syntax: model.SyntaxCode, Example: "garden/#=1h"},
	{Setting: "plain_data", Syntax: model.SyntaxCode, Example: "line1/status, ups:online"},
	{Setting: "ignore_topics", Syntax: model.SyntaxCode, Example: "replies/#"},
	{Setting: "certificate", Syntax: model.SyntaxLines},
	{Setting: "key", Syntax: model.SyntaxLines},
	{Setting: "client_ca", Syntax: model.SyntaxLines},
	{Setting: "anonymous_user", Kinds: []string{"user"}, Syntax: model.SyntaxName},
	{Setting: "max_clients", Min: "1", Max: "100000"},
	{Setting: "max_devices", Min: "1", Max: "100000"},
	{Setting: "max_packet", Min: "1024", Max: "16777216", Unit: "bytes"},
	{Setting: "max_queued", Min: "1", Max: "1000000"},
	{Setting: "max_queued_bytes", Min: "1048576", Max: "1073741824", Unit: "bytes"},
	{Setting: "session_expiry", Min: "1s", Max: "365d"},
	command.StrictControl,
	devices.EncodingControl,
}
