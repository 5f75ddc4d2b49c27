// Package broker provides the device kind mqtt-broker. It owns the settings, sign-in, the rights on
// topics, and the topics below banyan/ that serve the tree. It does not own the protocol
// (broker/engine) or the mapping of device messages (devices/mqtt).
package broker

import (
	"crypto/tls"
	"net"
	"strconv"
	"strings"
	"time"

	"banyan/access"
	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/internal/command"
	"banyan/internal/net/capool"
	"banyan/internal/text/charset"
	"banyan/model"
	"banyan/server/internal/alerting/alerts"
	"banyan/server/internal/core/audit"
	"banyan/server/internal/core/auth"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/router"
	"banyan/server/internal/serving/api"
)

// Kind is the driver's kind.
const Kind = "mqtt-broker"

// Node is what a broker uses of its node.
type Node struct {
	controller.Env
	Auth    *auth.Auth
	Audit   *audit.Log
	Router  *router.Router
	API     *api.API
	Alerts  *alerts.Service
	Storage *Storage
	// Look asks the providers for every sample at and below paths, until end is called.
	Look func(at, below []model.Path) (end func())
}

// Driver is the driver.
type Driver struct {
	Profiles mqtt.Profiles
	// Certificate is the node's own, for brokers whose settings have none.
	Certificate func(*tls.ClientHelloInfo) (*tls.Certificate, error)
	// Listen opens TCP ports; those of this machine when nil.
	Listen func(address string) (net.Listener, error)
	// Node is called when a broker starts. It is nil where settings are only checked.
	Node func() Node
}

var _ devices.Driver = Driver{}

// Schema declares the settings, variables and functions.
func (Driver) Schema() *model.Schema { return schema }

const (
	settingClientCA  = "client_ca"
	settingAnonymous = "anonymous_user"
	settingMaxQueued = "max_queued"
)

var schema = &model.Schema{
	Kind:        Kind,
	Description: "An MQTT broker: devices publish into the tree, and applications subscribe to it.",
	Traits:      model.Traits{Tenants: model.Refused, Summaries: []string{"last_refusal", "last_unreadable", "blocked_client"}, Pushed: true},
	Form:        form,
	Settings: []model.Setting{
		model.Option("listen", model.Plain, model.String(""), "Address and port for MQTT without encryption, like 127.0.0.1:1883. Clients sign in with an API token as their password."),
		model.Option("listen_tls", model.Plain, model.String(""), "Address and port for MQTT over TLS, like 0.0.0.0:8883."),
		model.Option("listen_ws", model.Plain, model.String(""), "Address and port for MQTT over WebSocket without encryption."),
		model.Option("listen_wss", model.Plain, model.String(""), "Address and port for MQTT over WebSocket and TLS."),
		model.Option("profiles", model.Plain, model.String(""), "Device profiles, separated by commas. plant/+=press applies the profile press below each such topic prefix; other topics are discovered."),
		model.Option(mqtt.SettingFormats, model.Plain, model.String(""), "Formats of discovered topics, separated by commas, like telegraf/#=influx. The formats are auto, text, array, telegraf and influx."),
		model.Option("expire", model.Plain, model.Duration(0), "How long a discovered value stays good without a new message; 0 goes by its learned rhythm."),
		model.Option(mqtt.SettingSleeping, model.Plain, model.String(""), "Devices that are offline between their reports, separated by commas, like garden/#=1h. Each is down only after two such periods."),
		model.Option(mqtt.SettingPlainData, model.Plain, model.String(""),
			"Topic filters, separated by commas, whose messages never mean that a device is offline. FILTER:online says so of that field only."),
		model.Option(mqtt.SettingIgnore, model.Plain, model.String(mqtt.DefaultIgnored), "Topic filters, separated by commas, whose messages are passed on to subscribers but not discovered."),
		mqtt.StrictSetting,
		devices.EncodingSetting,
		model.Option(mqtt.SettingOperateOutputs, model.Risk, model.Bool(false),
			"Let the right operate set the outputs of Zigbee2MQTT, Tasmota and Shelly devices. The tokens of devices have that right too.").ForAdministrators(),
		model.Option(mqtt.SettingProtectCommands, model.Safeguard, model.Bool(true),
			"Make clients that publish a command for a Zigbee2MQTT, Tasmota or Shelly device need the right that setting its variable needs. Locks and gateways always need configure."),
		model.Option("host_id", model.Plain, model.String(""), "Sparkplug host application ID to announce, for edge nodes that wait for a primary host."),
		model.Option("certificate", model.Connects, model.String(""), "PEM text of the broker's TLS certificate, with its chain; empty for the node's own."),
		model.SecretOption("key", "PEM text of the certificate's private key."),
		model.Option(settingClientCA, model.Safeguard, model.String(""), "PEM text of authorities whose client certificates sign in as the user in their common name."),
		model.Option(settingAnonymous, model.Risk, model.String(""), "The user whose rights apply to clients without a token or certificate; empty refuses them."),
		model.Option("max_clients", model.Plain, model.Int64(10_000), "Maximum number of connected clients, 1 to 100000."),
		model.Option("max_devices", model.Plain, model.Int64(10_000), "Maximum number of topics, devices with a profile and Sparkplug edge nodes in the tree, 1 to 100000."),
		model.Option("max_packet", model.Plain, model.Int64(8<<20), "Maximum size of a packet in bytes, 1024 to 16777216."),
		model.Option(settingMaxQueued, model.Plain, model.Int64(100_000), "Maximum number of messages that wait for one client, 1 to 1000000. Beyond it, its session ends."),
		model.Option("max_queued_bytes", model.Retention, model.Int64(128<<20), "Maximum size of the messages that wait for all clients together, 1 MiB to 1 GiB. Beyond it, the session with the largest queue ends."),
		model.Option("fit_memory", model.Plain, model.Bool(true), "Lower max_queued_bytes and the limit of retained messages to what the node's memory limit allows, so that a queue cannot get the node killed."),
		model.Option("session_expiry", model.Retention, model.Duration(24*time.Hour), "How long a persistent session waits for its client, 1 second to 365 days. MQTT 5 clients can ask for less."),
	},
	Variables: []model.Variable{ // in the order of device.report
		{Name: "addresses", Type: model.TypeString, Description: "Where the broker listens."},
		{Name: "clients", Type: model.TypeInt64, Description: "Connected clients."},
		{Name: "devices", Type: model.TypeInt64, Description: "Topics, devices with a profile and edge nodes that have published since the broker started."},
		{Name: "messages", Type: model.TypeInt64, Description: "Messages that clients have published."},
		{Name: "refused_clients", Type: model.TypeInt64, Description: "Connections that were refused."},
		{Name: "refused", Type: model.TypeInt64, Description: "Messages and subscriptions that were refused."},
		{Name: "last_refusal", Type: model.TypeString, Description: "Which client was last refused or disconnected, and why."},
		{Name: "unreadable", Type: model.TypeInt64, Description: "Messages that were passed on to subscribers, but not understood."},
		{Name: "last_unreadable", Type: model.TypeString, Description: "The topic of the last of them."},
		{Name: "left_out", Type: model.TypeInt64, Description: "Messages that are not in the tree in full, because a limit is reached."},
		{Name: "dropped", Type: model.TypeInt64, Description: "Messages that a subscriber missed because it was too slow, or away for too long."},
		{Name: "expired", Type: model.TypeInt64, Description: "Messages whose own expiry passed while they waited for a subscriber."},
		{Name: "sessions", Type: model.TypeInt64, Description: "Sessions, those of absent clients included."},
		{Name: "queued", Type: model.TypeInt64, Description: "Messages that subscribers have yet to receive or acknowledge."},
		{Name: "queued_bytes", Type: model.TypeInt64, Unit: "B", Description: "Their size, as it counts for max_queued_bytes."},
		{Name: "retained", Type: model.TypeInt64, Description: "Retained messages."},
		{Name: "blocked_client", Type: model.TypeString, Description: "A client that is disconnected for a refused message each time it connects, or a device that max_devices keeps out; empty if there is none."},
	},
	Functions: functions,
}

// port is one of the listen settings.
type port struct {
	setting, scheme   string
	secure, webSocket bool
	address           string
}

// options are the checked settings.
type options struct {
	ports                             []port
	tls                               *tls.Config
	mapping                           *mqtt.Mapping
	expire                            time.Duration
	hostID, anonymous                 string
	maxClients, maxDevices, maxPacket int
	maxQueued, maxQueuedBytes         int
	sessionExpiry                     time.Duration
	strict                            command.Strictness
	encoding                          charset.Encoding
	operateOutputs                    bool
	protectCommands, fitMemory        bool
}

// Open checks the settings. Nothing listens before Stream.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	o := options{expire: s["expire"].Duration(), hostID: s["host_id"].Text(), anonymous: s[settingAnonymous].Text(), sessionExpiry: s["session_expiry"].Duration()}
	o.strict = command.StrictnessOf(s[command.SettingStrict])
	encoding, err := devices.EncodingOf(s)
	if err != nil {
		return nil, err
	}
	o.encoding = encoding
	o.operateOutputs = s[mqtt.SettingOperateOutputs].Bool()
	o.protectCommands = s[mqtt.SettingProtectCommands].Bool()
	o.fitMemory = s["fit_memory"].Bool()
	o.maxClients = int(s["max_clients"].Int64())
	o.maxDevices = int(s["max_devices"].Int64())
	o.maxPacket = int(s["max_packet"].Int64())
	o.maxQueued = int(s[settingMaxQueued].Int64())
	o.maxQueuedBytes = int(s["max_queued_bytes"].Int64())

	switch {
	case o.expire < 0:
		return nil, devices.BadSetting("expire", "it is negative")
	case strings.ContainsAny(o.hostID, "/+#\x00"):
		return nil, devices.BadSetting("host_id", "it cannot contain /, + or #")
	case o.anonymous != "" && model.CheckSegment(o.anonymous) != nil:
		return nil, devices.BadSetting(settingAnonymous, "%.64q is not a user's name", o.anonymous)
	}
	if o.ports, err = portsOf(s); err != nil {
		return nil, err
	}
	if o.tls, err = d.tlsOf(s); err != nil {
		return nil, err
	}
	if o.mapping, err = mqtt.NewMapping(s["profiles"].Text(), d.Profiles); err != nil {
		return nil, err
	}
	if o.mapping, err = o.mapping.WithFormats(s[mqtt.SettingFormats].Text()); err != nil {
		return nil, err
	}
	if o.mapping, err = o.mapping.WithSleeping(s[mqtt.SettingSleeping].Text()); err != nil {
		return nil, err
	}
	if o.mapping, err = o.mapping.WithIgnored(s[mqtt.SettingIgnore].Text()); err != nil {
		return nil, err
	}
	if o.mapping, err = o.mapping.WithPlainData(s[mqtt.SettingPlainData].Text()); err != nil {
		return nil, err
	}
	return newDevice(d, o), nil
}

func portsOf(s devices.Settings) ([]port, error) {
	var ports []port
	used := map[string]string{}
	for _, p := range []port{
		{setting: "listen", scheme: "mqtt"}, {setting: "listen_tls", scheme: "mqtts", secure: true},
		{setting: "listen_ws", scheme: "ws", webSocket: true}, {setting: "listen_wss", scheme: "wss", secure: true, webSocket: true},
	} {
		if p.address = s[p.setting].Text(); p.address == "" {
			continue
		}
		host, digits, err := net.SplitHostPort(p.address)
		number, notNumber := strconv.ParseUint(digits, 10, 16)
		badHost := host != "" && devices.CheckHost(p.setting, host) != nil
		if err != nil || notNumber != nil || badHost {
			return nil, devices.BadSetting(p.setting, "%.80q is not an address with a port, like 127.0.0.1:1883 or 0.0.0.0:8883", p.address)
		}
		if other := used[p.address]; other != "" && number != 0 {
			return nil, devices.BadSetting(p.setting, "%s already has this port", other)
		}
		ports = append(ports, p)
		used[p.address] = p.setting
	}
	if len(ports) == 0 {
		return nil, devices.BadSetting("listen", "give at least one of listen, listen_tls, listen_ws and listen_wss, like listen=127.0.0.1:1883")
	}
	return ports, nil
}

func (d Driver) tlsOf(s devices.Settings) (*tls.Config, error) {
	config := &tls.Config{MinVersion: tls.VersionTLS12, GetCertificate: d.Certificate, SessionTicketsDisabled: true}
	if certificate := s["certificate"].Text(); certificate != "" { // a key alone is unused, so that the two can be set in turn
		pair, err := tls.X509KeyPair([]byte(certificate), []byte(s["key"].Text()))
		if err != nil {
			return nil, devices.BadSetting("certificate", "it and key must be the PEM text of a certificate and its private key, not file names; set key first, or both together")
		}
		config.GetCertificate = nil
		config.Certificates = []tls.Certificate{pair}
	}
	authorities, err := capool.Parse(settingClientCA, s[settingClientCA].Text())
	if err != nil {
		return nil, err
	}
	if authorities != nil {
		config.ClientCAs = authorities
		config.ClientAuth = tls.VerifyClientCertIfGiven
	}
	return config, nil
}

// Gate reserves brokers that sign users in without a token for the node's administrators. A user who
// chooses the authority or the anonymous user can act as any user.
func Gate(p *controller.Proposal) error {
	if p.Schema.Kind != Kind {
		return nil
	}
	everything := []access.Rule{{Pattern: model.MustPattern("/**"), Right: model.RightAdminister}}
	for _, name := range []string{settingClientCA, settingAnonymous} {
		if p.After(name).Text() != "" && (p.By.Link != "" || p.Rights.CanGrant(p.By, everything) != nil) {
			return &model.Error{
				Kind: model.KindDenied, Name: name, Remedy: "ask an administrator of the broker's own node, or use tokens",
				Detail: "a broker with " + name + " can sign in as any user, so configuring it needs administer on the whole tree, at its own node",
			}
		}
	}
	return nil
}
