package mqtt

import (
	"crypto/rand"
	"crypto/sha256"
	"encoding/hex"
	"slices"

	"banyan/devices"
	"banyan/devices/profiles"
	"banyan/internal/command"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "mqtt"

// Limits of one device.
const (
	maxFilters          = 100
	maxPayload          = 1 << 20
	maxSparkplugPayload = 16 << 20
	maxTextBytes        = 16 << 10 // maximum size of a payload that is shown unparsed
)

// Profiles is where the driver finds device profiles.
type Profiles interface {
	Profile(kind, name string) (*profiles.Profile, error)
}

// Driver is the driver.
type Driver struct {
	Profiles Profiles
}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// The driver's variables.
const (
	variableConnected = iota
	variableMessages
	variableRefused
	variableLeftOut
	variableLastRefused
	variableRefusedFilters
	variablesOwn
)

const (
	functionPublish = iota
	functionForget
)

// StrictSetting declares command.SettingStrict for the driver and for the broker.
var StrictSetting = model.EmptyOption(command.SettingStrict, model.Safeguard, model.TypeBool,
	"Unless this is false, a value outside the limits that a device declares is refused. True also refuses a command that the device is expected to ignore.")

var schema = &model.Schema{
	Kind:        Kind,
	Description: "A client of an MQTT broker, which turns messages into values.",
	Traits:      model.Traits{Tenants: model.Allowed, Summaries: []string{"last_refused_message"}, OptionalParts: true, Pushed: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "mqtts://broker.example.org"},
		{Setting: "topics", Basic: true, Example: "plant/#"},
		{Setting: "sleeping", Syntax: model.SyntaxCode, Example: "garden/#=1h"},
		{Setting: "plain_data", Syntax: model.SyntaxCode, Example: "line1/status, ups:online"},
		{Setting: "ignore_topics", Syntax: model.SyntaxCode, Example: "homeassistant/#"},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile},
		{Setting: "user", Basic: true},
		{Setting: "password", Basic: true},
		{Setting: "max_topics", Min: "1", Max: "20000"},
		{Setting: "mqtt_version", Choices: []string{"auto", "5", "3.1.1", "3.1"}},
		command.StrictControl,
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("url", model.DirectsSecrets, "The broker: mqtt://HOST:PORT, mqtts:// for TLS, ws:// or wss:// for WebSocket; the default ports are 1883, 8883, 80 and 443."),
		model.Option("client_id", model.Connects, model.String(""), "MQTT client ID. Empty generates a random one."),
		model.Option("user", model.Connects, model.String(""), "User name for the broker, if it requires one."),
		model.SecretOption("password", "Password for the broker."),
		model.Option("ca", model.DirectsSecrets, model.String(""), "Trusted CA certificates for the broker, as PEM text. Empty uses the system's CAs."),
		model.Option("profile", model.Plain, model.String(""), "Device profile, which maps topics to points."),
		model.Option("topics", model.Plain, model.String(""), "Without a profile: comma-separated topic filters, which can use the wildcards + and #. Each topic becomes a context."),
		model.Option("max_topics", model.Plain, model.Int64(1000), "Maximum number of topics or table rows, 1 to 20000."),
		model.Option("sparkplug", model.Plain, model.String(""), "GROUP/EDGE-NODE of a Sparkplug B edge node, in place of a profile and topics."),
		model.Option("host_id", model.Plain, model.String(""), "Sparkplug host application ID to announce, for edge nodes that wait for a primary host."),
		model.Option("mqtt_version", model.Connects, model.String("auto"), "5, 3.1.1 or 3.1; auto tries 5 and then 3.1.1."),
		model.Option("discover", model.Plain, model.Bool(true), "With topics: make a variable of each JSON field, and recognize Zigbee2MQTT, Tasmota and Shelly devices."),
		model.Option(SettingSleeping, model.Plain, model.String(""), "With discover: devices that are offline between their reports, separated by commas, like garden/#=1h."),
		model.Option(SettingPlainData, model.Plain, model.String(""),
			"With discover: topic filters, separated by commas, whose messages never mean that a device is offline. FILTER:online says so of that field only."),
		model.Option(SettingIgnore, model.Plain, model.String(DefaultIgnored), "With discover: topic filters, separated by commas, whose messages get no context."),
		model.Option(SettingOperateOutputs, model.Risk, model.Bool(false), "With discover: let the right operate set the outputs of Zigbee2MQTT, Tasmota and Shelly devices.").ForAdministrators(),
		StrictSetting,
		devices.EncodingSetting,
	}, devices.ClientTLSSettings()),
	Variables: []model.Variable{
		variableConnected:      {Name: "connected", Type: model.TypeBool, Description: "Whether the device is connected to the broker and subscribed."},
		variableMessages:       {Name: "messages", Type: model.TypeInt64, Description: "Messages received since the device started."},
		variableRefused:        {Name: "refused", Type: model.TypeInt64, Description: "Messages that could not be parsed."},
		variableLeftOut:        {Name: "left_out", Type: model.TypeInt64, Description: "Messages not shown in full, because max_topics was reached or a Sparkplug birth has unsupported metrics."},
		variableLastRefused:    {Name: "last_refused_message", Type: model.TypeString, Description: "The topic of the last message that was refused, and why."},
		variableRefusedFilters: {Name: "refused_filters", Type: model.TypeString, Description: "Topic filters that the broker does not allow this device to subscribe to."},
	},
	Functions: []model.Function{
		functionPublish: {
			Name: "publish", Right: model.RightConfigure, Description: "Publishes a message.",
			Parameters: []model.Field{
				{Name: "topic", Type: model.TypeString, Description: "Topic to publish to."},
				{Name: "payload", Type: model.TypeString, Optional: true, Description: "Payload of the message. The default is empty."},
				{Name: "retain", Type: model.TypeBool, Optional: true, Description: "Whether the broker retains the message for later subscribers."},
			},
		},
		functionForget: {Name: "forget", Right: model.RightConfigure, Idempotent: true,
			Description: "Removes the contexts of topics, rows and Sparkplug devices that have had no message since the device started."},
	},
}

// Open makes a device.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	b, err := brokerOf(s)
	if err != nil {
		return nil, err
	}
	made := &device{broker: b, shape: schema, strict: command.StrictnessOf(s[command.SettingStrict])}
	if made.encoding, err = devices.EncodingOf(s); err != nil {
		return nil, err
	}
	limit := s["max_topics"].Int64()
	made.view, made.shape, err = d.viewOf(s, int(limit))
	if _, ok := made.view.(*sparkplug); ok {
		b.hostID = s["host_id"].Text()
		b.maxPayload = maxSparkplugPayload
	}
	if v, ok := made.view.(*profiled); ok {
		made.FixedChecks = v.checks
	}
	if plain, ok := made.view.(*topics); ok && err == nil && s["discover"].Bool() {
		err = made.discover(plain, s)
	}
	return made, err
}

// viewOf returns the view that converts messages. Exactly one of profile, topics and sparkplug
// selects it.
func (d Driver) viewOf(s devices.Settings, limit int) (view, *model.Schema, error) {
	profile := s["profile"].Text()
	topics := s["topics"].Text()
	edge := s["sparkplug"].Text()
	given := 0
	for _, text := range []string{profile, topics, edge} {
		if text != "" {
			given++
		}
	}
	switch {
	case given == 0:
		return nil, nil, devices.BadSetting("topics", "give one of profile, topics and sparkplug; the filter # takes all topics")
	case given > 1:
		return nil, nil, devices.BadSetting("topics", "give only one of profile, topics and sparkplug")
	case edge != "":
		v, err := newSparkplug(edge, s["host_id"].Text(), limit)
		return v, devices.WithParts(schema), err
	case topics != "":
		v, err := newTopics(topics, limit)
		return v, devices.WithParts(schema), err
	}
	if d.Profiles == nil {
		return nil, nil, devices.BadSetting("profile", "this node has no profiles")
	}
	p, err := d.Profiles.Profile(Kind, profile)
	if err != nil {
		return nil, nil, &model.Error{Kind: model.KindInvalid, Name: "profile", Err: err}
	}
	l, ok := p.Driver.(*layout)
	if !ok {
		return nil, nil, devices.BadSetting("profile", "the profile %s was not made for this driver", profile)
	}
	v := newProfiled(l, limit)
	v.checks = p.Checks
	return v, devices.ShapeOfProfile(p, schema), nil
}

func generateClientID() string {
	var seed [16]byte
	_, _ = rand.Read(seed[:]) // it never fails
	sum := sha256.Sum256(seed[:])
	return "banyan-" + hex.EncodeToString(sum[:8])
}
