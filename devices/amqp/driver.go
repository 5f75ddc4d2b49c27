// Package amqp consumes a queue of an AMQP 0-9-1 broker, such as RabbitMQ, as events or as values.
// It does not publish.
package amqp

import (
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/devices/internal/mapping"
	"banyan/devices/profiles"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "amqp"

const (
	variableMessages = iota
	variableRefused
	variableLastRefused
	variableBacklog
)

const (
	eventMessage = "message"
	eventRefused = "rejected"
)

var schema = &model.Schema{
	Kind: Kind, Description: "Consumes a queue of an AMQP 0-9-1 broker, such as RabbitMQ.",
	Traits: model.Traits{Tenants: model.Refused, Summaries: []string{"last_refused_message"}, OptionalParts: true, Pushed: true},
	Form: model.Form{
		{Setting: "url", Basic: true, Example: "amqps://broker.example.org"},
		{Setting: "queue", Basic: true, Example: "readings"},
		{Setting: "user", Basic: true},
		{Setting: "password", Basic: true},
		{Setting: "store_as", Basic: true, Choices: []string{"events", "values"}},
		{Setting: "profile", Basic: true, Syntax: model.SyntaxProfile, When: "store_as=values"},
		mapping.FormatControl,
		devices.EncodingControl,
	},
	Settings: slices.Concat([]model.Setting{
		model.TextOption("url", model.DirectsSecrets, "The broker: amqp://HOST:PORT/VHOST, or amqps:// for TLS."),
		model.TextOption("queue", model.Plain, "The queue to consume."),
		model.Option("user", model.Connects, model.String(""), "The user name; empty to sign in with the client certificate."),
		model.SecretOption("password", "The user's password."),
		model.Option("store_as", model.Plain, model.String("events"), "What messages become: events or values."),
		model.Option("exchange", model.Plain, model.String(""), "If set, the queue is declared as durable and bound to this exchange."),
		model.Option("routing_keys", model.Plain, model.String("#"), "Comma-separated binding keys for exchange."),
		model.Option(devices.SettingProfile, model.Plain, model.String(""), "For values: the device profile. Without one, each routing key becomes a context."),
		mapping.FormatSetting,
		devices.EncodingSetting,
		model.Option("stale_after", model.Plain, model.Duration(5*time.Minute), "For values: how long a value stays good without a new message. 0s goes by its learned rhythm."),
		model.Option(devices.SettingCA, model.DirectsSecrets, model.String(""), "Trusted CA certificates for the broker, as PEM text. Empty uses the system's CAs."),
	}, devices.ClientTLSSettings()),
	Variables: []model.Variable{
		variableMessages:    {Name: "messages", Type: model.TypeInt64, Description: "Messages consumed since the device was started."},
		variableRefused:     {Name: "refused", Type: model.TypeInt64, Description: "Messages that were rejected."},
		variableLastRefused: {Name: "last_refused_message", Type: model.TypeString, Description: "Routing key of the last rejected message, and the reason."},
		variableBacklog:     {Name: "backlog", Type: model.TypeInt64, Description: "Messages that wait in the queue."},
	},
	Functions: []model.Function{{Name: "forget", Right: model.RightConfigure, Idempotent: true, Description: "Removes the discovered variables."}},
	Events: []model.EventType{
		{Name: eventMessage, Description: "A message of the queue."},
		{Name: eventRefused, Description: "A message was too large for an event, and was rejected."},
	},
}

// Check reads the keys of this driver in a profile.
func Check(p *profiles.Profile) {
	mapping.Check(p, func(point *profiles.Point) mapping.Keys {
		var k struct {
			Key     string        `profile:"routing_key"`
			Path    string        `profile:"path"`
			Series  string        `profile:"series"`
			NoValue []string      `profile:"no_value"`
			Expire  time.Duration `profile:"expire"`
		}
		point.Source.Decode(&k)
		if point.Writable {
			point.Source.Fault("writable", "leave it out", "this driver only consumes messages, and cannot write")
		}
		if strings.ContainsAny(k.Key, "*#") {
			point.Source.Fault("routing_key", "write the exact key, or leave it out to read all messages", "routing_key cannot contain the wildcards * or #")
		}
		return mapping.Keys(k)
	})
}

// Driver opens consumers.
type Driver struct{ Profiles mapping.Profiles }

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings.
func (d Driver) Open(s devices.Settings) (devices.Device, error) {
	b, err := brokerOf(s)
	if err != nil {
		return nil, err
	}
	as := s["store_as"].Text()
	profile := s[devices.SettingProfile].Text()
	stale := s["stale_after"].Duration()
	switch {
	case as != "events" && as != "values":
		return nil, devices.BadSetting("store_as", "use events or values")
	case as == "events" && profile != "":
		return nil, devices.BadSetting(devices.SettingProfile, "a profile needs store_as=values")
	case as == "events" && !slices.Contains([]string{"", "auto"}, s[mapping.FormatSetting.Name].Text()):
		return nil, devices.BadSetting(mapping.FormatSetting.Name, "a format needs store_as=values")
	case stale != 0 && stale < time.Second:
		return nil, devices.BadSetting("stale_after", "use 0s or at least 1s")
	}
	view, err := mapping.OpenView(d.Profiles, schema, s, stale)
	if err != nil {
		return nil, err
	}
	return &device{broker: b, view: view, events: as == "events"}, nil
}
