package snmptrap

import "banyan/model"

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
	Description: "Traps and informs that SNMP agents send to this node; each is an event.",
	Settings: []model.Setting{
		{Name: "listen", Type: model.TypeString, Default: model.String(":162"), Right: model.RightConfigure,
			Description: "Where to listen, over UDP: HOST:PORT, or :PORT for all addresses of this machine."},
		{Name: "communities", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure,
			Description: "Words that let in, versions 1 and 2c, separated by commas. Without one, nothing of these versions is taken."},
		{Name: "any_community", Type: model.TypeBool, Default: model.Bool(false), Right: model.RightConfigure,
			Description: "True takes versions 1 and 2c with any community: everybody who reaches the port can make events."},
		{Name: "user", Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure, Description: "Name of the user, version 3. Without one, nothing of this version is taken."},
		{Name: "auth_protocol", Type: model.TypeString, Default: model.String("none"), Right: model.RightConfigure,
			Description: "How the user is authenticated: none, md5, sha, sha224, sha256, sha384 or sha512."},
		{Name: "auth_password", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure, Description: "Password for that, 8 characters or more."},
		{Name: "priv_protocol", Type: model.TypeString, Default: model.String("none"), Right: model.RightConfigure,
			Description: "How messages are encrypted: none, des, aes, aes192, aes256, or aes192c and aes256c for Cisco's keys."},
		{Name: "priv_password", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure, Description: "Password for that, 8 characters or more."},
		{Name: "users", Type: model.TypeString, Default: model.String(""), Secret: true, Right: model.RightConfigure,
			Description: "More users, one in each line: NAME AUTH_PROTOCOL AUTH_PASSWORD PRIV_PROTOCOL PRIV_PASSWORD, as many of them as are needed. A name may be repeated with other passwords."},
		{Name: "engine_id", Type: model.TypeString, Default: model.String(""), Right: model.RightConfigure,
			Description: "ID of this receiver, 5 to 32 octets as hexadecimal digits, for senders of informs of version 3 that have to be told it. Empty makes one of this machine's name and listen."},
		{Name: "mibs", Type: model.TypeString, Default: model.String("mibs"), Local: true, Right: model.RightConfigure,
			Description: "Folder in the node's directory with MIB modules, which give traps and variables their names; empty for none."},
		{Name: "severity", Type: model.TypeString, Default: model.String("notice"), Right: model.RightConfigure,
			Description: "Severity of traps that have none of their own, and of single ones by name or number: \"notice, upsTrapOnBattery=error\"."},
		{Name: "encoding", Type: model.TypeString, Default: model.String("auto"), Right: model.RightConfigure,
			Description: "Character encoding of texts in traps, like gbk, shift_jis or windows-1251; auto reads UTF-8, else Latin-1."},
	},
	Variables: []model.Variable{
		variableAddress:      {Name: "address", Type: model.TypeString, Description: "Where it listens."},
		variableEngineID:     {Name: "local_engine_id", Type: model.TypeString, Description: "ID of this receiver, as hexadecimal digits."},
		variableReceived:     {Name: "received", Type: model.TypeInt64, Description: "Datagrams that came since the device was started, but for those that only ask who is here."},
		variableKept:         {Name: "kept", Type: model.TypeInt64, Description: "How many of them are events on the disk."},
		variableUnparsed:     {Name: "unparsed", Type: model.TypeInt64, Description: "How many of those could not be decoded."},
		variableRepeated:     {Name: "repeated", Type: model.TypeInt64, Description: "Informs that came once more, and were answered once more."},
		variableRefused:      {Name: "refused", Type: model.TypeInt64, Description: "Datagrams that may not come in, or are no traps."},
		variableLastRefused:  {Name: "last_refused", Type: model.TypeString, Description: "Whose datagram was refused last, and why."},
		variableLost:         {Name: "lost", Type: model.TypeInt64, Description: "Datagrams for which there was no room, or no way to keep them."},
		variableLostByKernel: {Name: "lost_by_kernel", Type: model.TypeInt64, Description: "Datagrams that the kernel dropped since nobody read them in time."},
		variableModules:      {Name: "modules", Type: model.TypeInt64, Description: "How many MIB modules were read."},
		variableProblems:     {Name: "problems", Type: model.TypeString, Description: "Which MIB modules cannot be used, or not all of them; empty where all can."},
	},
}
