// Package opcua is a client of OPC UA servers: it browses, subscribes and writes, and decides
// whether a server is trusted. It does not implement the binary protocol, which gopcua does.
package opcua

import (
	"cmp"
	"context"
	"net/url"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/internal/command"
	"banyan/model"

	"github.com/gopcua/opcua/ua"
)

// Kind is the driver's kind.
const Kind = "opcua"

const (
	maxNodes      = 20_000
	objectsFolder = "i=85"
)

const (
	variableSecurity = iota
	variableMonitored
	variableTruncated
	variableUnstored
	variableBad
	variableLeftOut
	variableMissed
	variablesOwn
)

const (
	functionBrowse = iota
	functionCertificates
	functionProblems
	functionAcceptNamespaces
)

var schema = &model.Schema{
	Kind: Kind, Description: "An OPC UA server, such as a PLC.",
	Traits: model.Traits{Tenants: model.Refused},
	Form: model.Form{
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
	},
	Settings: []model.Setting{
		model.TextOption("url", model.DirectsSecrets, "The server, like opc.tcp://plc.example.com:4840."),
		model.Option("security", model.DirectsSecrets, model.String("encrypt"), "encrypt, sign or none.").WeakenedBy("sign", "none"),
		model.Option("server_fingerprint", model.DirectsSecrets, model.String(""), "SHA-256 fingerprint of the server's certificate. Until it is trusted, last_error shows it."),
		model.Option("user", model.Connects, model.String(""), "The user name; empty for anonymous access."),
		model.SecretOption("password", "The user's password."),
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "The device profile. Without one, the server's variables are discovered."),
		model.Option("nodes", model.Plain, model.String(""), "Without a profile: IDs of the objects to discover, separated by commas. Empty is the folder Objects."),
		model.Option("max_nodes", model.Plain, model.Int64(2000), "Maximum number of objects and variables to discover, 1 to 20000."),
		model.Option("interval", model.Plain, model.Duration(time.Second), "How often the server samples values and reports changes, 10ms to 10s."),
		model.Option("security_policy", model.DirectsSecrets, model.String("auto"), "auto takes the strongest of Aes256_Sha256_RsaPss, Basic256Sha256 and Aes128_Sha256_RsaOaep."),
		model.Option(devices.SettingCA, model.DirectsSecrets, model.String(""), "Instead of server_fingerprint: PEM text of the authorities that may have signed the server's certificate."),
		model.Option(devices.SettingClientCertificate, model.Connects, model.String(""), "PEM text of an RSA application certificate; empty for one that the node generates."),
		model.SecretOption(devices.SettingClientKey, "PEM text of that certificate's private key, not encrypted."),
		model.Option("source_time", model.Plain, model.Bool(false), "Whether source timestamps are right, so that values are stored at those times even if they come late or out of order."),
		model.EmptyOption(command.SettingStrict, model.Safeguard, model.TypeBool,
			"Unless this is false, a value outside a variable's EURange is refused. True also refuses a value if the EURange cannot be read."),
	},
	Variables: []model.Variable{
		variableSecurity:  {Name: "secured_by", Type: model.TypeString, Description: "The security policy and mode of the session."},
		variableMonitored: {Name: "monitored", Type: model.TypeInt64, Description: "How many variables the server reports."},
		variableTruncated: {Name: "truncated", Type: model.TypeBool, Description: "Whether discovery stopped at max_nodes or at its depth limit."},
		variableUnstored:  {Name: "unstored_notifications", Type: model.TypeInt64, Description: "How often history did not take reported values."},
		variableBad:       {Name: "bad_nodes", Type: model.TypeInt64, Description: "How many nodes are bad or uncertain, or cannot be browsed. The function problems lists them."},
		variableLeftOut:   {Name: "left_out", Type: model.TypeInt64, Description: "How many structures discovery has left out. The function problems lists them."},
		variableMissed:    {Name: "missed_notifications", Type: model.TypeInt64, Description: "How often changes were lost because a queue of the server overflowed or a message was unreadable."},
	},
	Functions: []model.Function{
		functionBrowse: {Name: "browse", Right: model.RightConfigure, Idempotent: true, Description: "Lists the children of a node of the server.",
			Parameters: []model.Field{{Name: "node", Type: model.TypeString, Optional: true, Description: "Node ID of the parent. The default is the folder Objects."}},
			Results:    []model.Field{{Name: "children", Type: model.TypeTable, Description: "Name, class and node ID of each child."}}},
		functionCertificates: {Name: "certificates", Right: model.RightConfigure, Idempotent: true,
			Description: "Shows the client certificate, for the server's trust list.",
			Results: []model.Field{
				{Name: "certificate", Type: model.TypeString, Description: "The certificate, as PEM text."},
				{Name: "thumbprint", Type: model.TypeString, Description: "Its SHA-1 thumbprint, by which servers list it."},
			}},
		functionProblems: {Name: "problems", Right: model.RightConfigure, Idempotent: true,
			Description: "Lists the nodes that are bad, uncertain or left out, with their status codes.",
			Parameters:  []model.Field{{Name: "offset", Type: model.TypeInt64, Optional: true, Description: "How many nodes to skip."}},
			Results: []model.Field{
				{Name: "nodes", Type: model.TypeTable, Description: "Address, node ID, status code and explanation of up to 500 nodes."},
				{Name: "total", Type: model.TypeInt64, Description: "How many such nodes there are."},
			}},
		functionAcceptNamespaces: {Name: "accept_namespaces", Right: model.RightConfigure, Idempotent: true,
			Description: "Accepts the present meaning of the namespace indexes in node IDs, after the server has renumbered them."},
	},
}

// Driver opens OPC UA clients.
type Driver struct {
	Profiles mapping.Profiles
	// Dir holds the generated client certificate. If it is empty, each device generates its own.
	Dir string
	// Secret returns a secret that is the same on all members of a cluster, and stores the result of
	// create if there is none yet. If it is nil, the client certificate is only in Dir. It is a
	// pointer so that Driver stays comparable.
	Secret *func(ctx context.Context, name string, create func() ([]byte, error)) ([]byte, error)
}

var (
	_ devices.Reserver = Driver{}
)

// Reserved lists the names that no point of a profile can have.
func (Driver) Reserved() []string {
	return []string{
		"url", "security", "server_fingerprint", "user", "password", "profile", "nodes", "max_nodes", "interval",
		"security_policy", "ca", "client_certificate", "client_key", "secured_by", "monitored", "truncated",
	}
}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	address := s["url"].Text()
	u, err := url.Parse(address)
	if err != nil || u.Scheme != "opc.tcp" || u.User != nil {
		return nil, devices.BadSetting("url", "write opc.tcp://HOST:PORT, and give credentials in user and password")
	}
	endpoint, err := devices.ParseEndpoint("url", u.Host, 4840)
	if err != nil {
		return nil, err
	}
	dev := &device{
		server: server{url: address, endpoint: endpoint}, shape: schema, connectLock: make(chan struct{}, 1),
		interval: s["interval"].Duration(), maxNodes: int(s["max_nodes"].Int64()), sourceTime: s["source_time"].Bool(),
		layout: layout{schemas: map[string]*model.Schema{}}, strict: command.StrictnessOf(s[command.SettingStrict]),
	}
	dev.connect = dev.server.connect
	if err := dev.server.configure(s, d); err != nil {
		return nil, err
	}
	return dev, d.choosePoints(dev, s[devices.SettingProfile].Text(), s["nodes"].Text())
}

func (d Driver) choosePoints(dev *device, profile, nodes string) (err error) {
	if profile != "" {
		if nodes != "" {
			return devices.BadSetting("nodes", "give either profile or nodes")
		}
		if dev.profile, err = mapping.Find(d.Profiles, Kind, profile); err == nil {
			dev.shape = dev.profile.Schema(schema)
		}
		return err
	}
	for root := range strings.SplitSeq(cmp.Or(nodes, objectsFolder), ",") {
		root = strings.TrimSpace(root)
		if err := checkNodeID(root); err != nil {
			return devices.BadSetting("nodes", "%v", err)
		}
		dev.roots = append(dev.roots, root)
	}
	return nil
}

// Check reads the keys of this driver in a profile.
func Check(p *profiles.Profile) {
	p.Options.Decode(&struct{}{})
	mapping.RefuseTables(p)
	for i := range p.Points {
		point := &p.Points[i]
		var keys struct {
			Node string `profile:"node,required"`
		}
		if point.Type == model.TypeNone {
			point.Type = model.TypeFloat64
		}
		if !point.Source.Decode(&keys) {
			continue
		}
		if err := checkNodeID(keys.Node); err != nil {
			point.Source.Fault("node", "copy it from the function browse", "%v", err)
		}
		if point.Rate {
			point.Source.Fault("rate", "leave it out", "this driver computes no rates")
		}
		point.Driver = keys.Node
	}
}

// checkNodeID checks the syntax of a node ID without knowing the server's namespaces.
func checkNodeID(text string) error {
	namespace, _, _ := strings.Cut(strings.TrimPrefix(text, "nsu="), ";")
	_, err := parseNodeID(text, []string{namespace})
	return err
}

// parseNodeID reads a node ID whose namespace is an index (ns=) or a URI (nsu=).
func parseNodeID(text string, namespaces []string) (*ua.NodeID, error) {
	parsed, err := ua.ParseExpandedNodeID(text, namespaces)
	if err != nil || !strings.Contains(text, "=") {
		return nil, model.Errorf(model.KindInvalid, "%.120q is not a node ID like ns=2;s=Speed, ns=2;i=7 or nsu=URI;s=Speed with a URI of the server", text)
	}
	return ua.NewNodeIDFromExpandedNodeID(parsed), nil
}
