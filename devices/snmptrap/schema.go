package snmptrap

import (
	"banyan/devices"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "snmptrap"

// The driver's variables.
const (
	variableAddress = iota
	variableEngineID
	variableReceived
	variableKept
	variableUnparsed
	variableRepeated
	variableRefused
	variableLastRefused
	variableLost
	variableLostByKernel
	variableModules
	variableProblems
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A receiver of SNMP traps and informs. Each becomes an event.",
	Traits:      model.Traits{Tenants: model.Refused, Lossy: true},
	Form: model.Form{
		{Setting: "listen", Basic: true},
		{Setting: "communities", Basic: true, Syntax: model.SyntaxLines, Example: "public"},
		{Setting: "auth_protocol", Choices: []string{"none", "md5", "sha", "sha224", "sha256", "sha384", "sha512"}},
		{Setting: "priv_protocol", Choices: []string{"none", "des", "aes", "aes192", "aes256", "aes192c", "aes256c"}},
		{Setting: "users", Syntax: model.SyntaxLines},
		{Setting: "severity", Choices: model.SeverityNames(), Open: true},
		devices.EncodingControl,
	},
	Settings: []model.Setting{
		model.Option("listen", model.Plain, model.String(":162"), "UDP address to listen on: HOST:PORT, or :PORT for all addresses of this machine."),
		{Name: "communities", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure,
			Description: "Accepted community strings for SNMP v1 and v2c, separated by commas. If empty, these versions are refused unless any_community is set."},
		model.Option("any_community", model.Risk, model.Bool(false), "Accept SNMP v1 and v2c with any community. Anyone who can reach the port can then create events."),
		model.Option("user", model.Connects, model.String(""), "SNMPv3 user name. If this and users are empty, SNMPv3 is refused."),
		model.Option("auth_protocol", model.Connects|model.Safeguard, model.String("none"), "SNMPv3 authentication protocol: none, md5, sha, sha224, sha256, sha384 or sha512."),
		{Name: "auth_password", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure, Description: "SNMPv3 authentication password, at least 8 characters."},
		model.Option("priv_protocol", model.Connects|model.Safeguard, model.String("none"),
			"SNMPv3 privacy (encryption) protocol: none, des, aes, aes192 or aes256; aes192c and aes256c use Cisco's key extension."),
		{Name: "priv_password", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure, Description: "SNMPv3 privacy password, at least 8 characters."},
		{Name: "users", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure,
			Description: "More SNMPv3 users, one per line: NAME AUTH_PROTOCOL AUTH_PASSWORD PRIV_PROTOCOL PRIV_PASSWORD. Omit the fields that do not apply. A name may be repeated with other passwords."},
		model.Option("engine_id", model.Plain, model.String(""),
			"Engine ID of this receiver, for senders of SNMPv3 informs: 5 to 32 octets in hexadecimal. Empty derives one from the host name and listen."),
		{Name: "mibs", Means: model.Plain, Type: model.TypeString, Default: model.String(defaultFolder), Local: true, Right: model.RightConfigure,
			Description: "Folder of MIB modules in the node's directory, used to name traps and their variables. Empty for none."},
		model.Option("severity", model.Plain, model.String("notice"), "Default severity of traps, and overrides by trap name or OID: \"notice, upsTrapOnBattery=error\"."),
		devices.EncodingSetting,
		devices.SenderEncodingsSetting,
	},
	Variables: []model.Variable{
		variableAddress:      {Name: "address", Type: model.TypeString, Description: "Address on which the receiver listens."},
		variableEngineID:     {Name: "local_engine_id", Type: model.TypeString, Description: "Engine ID of this receiver, in hexadecimal."},
		variableReceived:     {Name: "received", Type: model.TypeInt64, Description: "Datagrams received since the device started, not counting engine discovery."},
		variableKept:         {Name: "kept", Type: model.TypeInt64, Description: "Datagrams stored as events."},
		variableUnparsed:     {Name: "unparsed", Type: model.TypeInt64, Description: "Datagrams that could not be decoded. They are stored as events too."},
		variableRepeated:     {Name: "repeated", Type: model.TypeInt64, Description: "Duplicate informs, which were acknowledged again but not stored."},
		variableRefused:      {Name: "refused", Type: model.TypeInt64, Description: "Datagrams refused because of their credentials, or because they are not traps or informs."},
		variableLastRefused:  {Name: "last_refused", Type: model.TypeString, Description: "Sender of the last refused datagram, and the reason."},
		variableLost:         {Name: "lost", Type: model.TypeInt64, Description: "Datagrams lost because the queue was full or they could not be stored."},
		variableLostByKernel: {Name: "lost_by_kernel", Type: model.TypeInt64, Description: "Datagrams that the kernel dropped because they were not read in time."},
		variableModules:      {Name: "modules", Type: model.TypeInt64, Description: "Number of MIB modules loaded."},
		variableProblems:     {Name: "problems", Type: model.TypeString, Description: "MIB modules that could not be loaded completely. Empty if there are none."},
	},
}
