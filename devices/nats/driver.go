// Package nats consumes a NATS JetStream stream as events, through a durable pull consumer that
// several nodes can share. It does not publish, and does not subscribe to subjects without a stream.
package nats

import (
	"context"
	"slices"
	"time"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/internal/net/connection"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "nats"

// minAckWait leaves time for a pull, and for the first report of progress after it.
const minAckWait = time.Second

var (
	validName    = lazyregexp.New(`^[^\s\pC.*>/\\]+$`)
	filePath     = lazyregexp.New(`^(([/~.\\]|[A-Za-z]:\\|\w+/).*|.*\.\w{1,5})$`)
	validSubject = lazyregexp.New(`^(([^\s\pC.*>]+|\*)\.)*([^\s\pC.*>]+|\*|>)$`)
)

var schema = &model.Schema{
	Kind: Kind, Description: "Consumes a NATS JetStream stream as events, alone or shared with other nodes.",
	Traits: model.Traits{Tenants: model.Refused},
	Form:   form,
	Settings: slices.Concat(consumer.Settings, []model.Setting{
		model.TextOption("stream", model.Plain, "The stream to consume. It must exist."),
		model.Option("group", model.Plain, model.String("banyan"), "The durable consumer. Nodes with the same group share the messages."),
		model.Option("subject", model.Plain, model.String(""), "Reads only this subject of the stream, which may have the wildcards * and >."),
		model.Option("ack_wait", model.Plain, model.Duration(45*time.Second), "For a new group: how long the messages of a silent node wait for it before other nodes take them, 1s to 30m."),
		model.SecretOption("token", "A token, instead of username and password."),
		model.SecretOption("credentials", "The content of a .creds file, instead of username and password."),
	}),
	Variables: consumer.Variables,
	Events:    consumer.Events,
}

// Formats are the parsers of messages.
type Formats = consumer.Formats

// Driver opens consumers.
type Driver struct {
	Formats     Formats
	LastRestore consumer.LastRestore
}

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings.
func (driver Driver) Open(s devices.Settings) (_ devices.Device, err error) {
	d := &device{name: s["stream"].Text(), subject: s["subject"].Text(), ackWait: s["ack_wait"].Duration()}
	if d.cluster, err = connection.NewNATS(consumer.ServerOf(s), s["token"].Text(), s["credentials"].Text()); err != nil {
		return nil, err
	}
	if filePath.MatchString(s["credentials"].Text()) {
		return nil, devices.BadSetting("credentials", "expected the content of the .creds file, not its path")
	}
	for _, setting := range []string{"stream", "group"} {
		if name := s[setting].Text(); len(name) > 255 || !validName.MatchString(name) {
			return nil, devices.BadSetting(setting, "expected a name of 1 to 255 bytes, without spaces, dots, slashes, * and >")
		}
	}
	if d.subject != "" && !validSubject.MatchString(d.subject) {
		return nil, devices.BadSetting("subject", "write it like logs.berlin, logs.*.errors or logs.>")
	}
	if d.Device, err = consumer.Open(s, driver.Formats); err != nil {
		return nil, err
	}
	d.lastRestore = driver.LastRestore
	return d, nil
}

type device struct {
	*consumer.Device
	lastRestore   consumer.LastRestore
	cluster       *connection.NATS
	name, subject string // the stream's name, and the subject filter or ""
	ackWait       time.Duration
}

var _ devices.Streamer = (*device)(nil)

// Poll measures the group's lag. It changes nothing at the server.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	return d.withSession(ctx, func(ctx context.Context, s *session) error { return s.reportLag(ctx, publish) })
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }
