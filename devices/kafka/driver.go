// Package kafka consumes a Kafka topic as events, as a member of a consumer group. It does not
// produce; sinks do. DESIGN.md explains how positions are stored and handed over.
package kafka

import (
	"cmp"
	"context"
	"errors"
	"io"
	"slices"
	"strings"
	"sync"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/internal/connection"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "kafka"

const variablePartitions = consumer.VariableOwn

var schema = &model.Schema{
	Kind: Kind, Description: "Consumes a Kafka topic as events, alone or shared with other nodes.",
	Settings: slices.Concat(consumer.Settings, []model.Setting{
		consumer.Required("topic", "The topic to consume. It must exist."),
		consumer.Setting("mechanism", model.String("scram-sha-512"), "SASL mechanism, used with a username: scram-sha-512, scram-sha-256 or plain."),
		consumer.Setting("session_timeout", model.Duration(45*time.Second), "How long the partitions of a silent node wait for it before other nodes take them, 1s to 30m."),
	}),
	Variables: slices.Concat(consumer.Variables, []model.Variable{
		{Name: "partitions", Type: model.TypeInt64, Description: "Number of partitions that are assigned to this node."},
	}),
	Events: consumer.Events,
}

// Formats are the parsers of records.
type Formats = consumer.Formats

// Driver opens consumers.
type Driver struct {
	Formats     Formats
	LastRestore consumer.LastRestore
}

var _ devices.Confidant = Driver{}

// Kind is "kafka".
func (Driver) Kind() string { return Kind }

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// SecretsGoBy names the settings that decide who can read the password.
func (Driver) SecretsGoBy() []string { return []string{"address", "tls", "ca", "mechanism"} }

// Open validates the settings.
func (driver Driver) Open(s devices.Settings) (devices.Device, error) {
	cluster, err := connection.NewKafka(consumer.ServerOf(s), strings.ToLower(s["mechanism"].Text()))
	d := &device{cluster: cluster, topic: s["topic"].Text(), session: s["session_timeout"].Duration()}
	if err = cmp.Or(err, connection.CheckTopic(d.topic)); err != nil {
		return nil, err
	}
	if d.session < time.Second || d.session > 30*time.Minute {
		return nil, devices.BadSetting("session_timeout", "use 1s to 30m")
	}
	if d.Device, err = consumer.Open(s, driver.Formats); err != nil {
		return nil, err
	}
	d.lastRestore = driver.LastRestore
	return d, nil
}

type device struct {
	*consumer.Device
	lastRestore consumer.LastRestore
	cluster     *connection.Kafka
	topic       string
	session     time.Duration

	reporting sync.Mutex // guards assigned, and orders its publication
	assigned  int
}

var _ devices.Streamer = (*device)(nil)

// Poll measures the group's lag. It connects anew, because the stream's client hides an outage
// behind its retries.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	client, err := d.cluster.Client(ctx, kgo.WithContext(ctx), kgo.RequestRetries(3),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }))
	if err != nil {
		return err
	}
	defer client.Close()

	t, err := d.describe(ctx, client)
	if err != nil {
		return d.failure(cmp.Or(ctx.Err(), err))
	}
	lag, err := t.lag(ctx)
	if err != nil {
		return d.failure(cmp.Or(ctx.Err(), err))
	}
	d.Report(publish, lag)
	d.reportAssigned(publish)
	return nil
}

func (d *device) setAssigned(partitions int) {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	d.assigned = partitions
}

func (d *device) reportAssigned(publish devices.Publisher) {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	publish.PublishScalars(variablePartitions, model.TimeOf(time.Now()), []uint64{uint64(d.assigned)})
}

func (d *device) failure(err error) error {
	if errors.Is(err, io.EOF) { // which is how many brokers refuse a client
		return errors.New("the broker closed the connection: if that lasts, check tls and the SASL credentials")
	}
	return devices.NetworkError("reading the topic "+d.topic, err)
}
