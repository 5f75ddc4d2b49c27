package opcua

import (
	"banyan/internal/command"
	"banyan/model"
)

var form = model.Form{
	{Setting: "url", Basic: true, Example: "opc.tcp://plc.example.org:4840"},
	{Setting: "security", Basic: true, Choices: []string{"encrypt", "sign", "none"}},
	{Setting: "server_fingerprint", Basic: true, When: "security=encrypt,sign"},
	{Setting: "user", Basic: true},
	{Setting: "password", Basic: true},
	{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
	{Setting: "max_nodes", Min: "1", Max: "20000"},
	{Setting: "interval", Min: "10ms", Max: "10s"},
	{Setting: "security_policy", Choices: []string{"auto", "Aes256_Sha256_RsaPss", "Basic256Sha256", "Aes128_Sha256_RsaOaep"}, Open: true},
	command.StrictControl,
}
