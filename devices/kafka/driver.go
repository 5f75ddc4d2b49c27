// Package kafka consumes a Kafka topic as events, as a member of a consumer group. It does not
// produce; sinks do. DESIGN.md explains how positions are stored and handed over.
package kafka

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"io"
	"net"
	"regexp"
	"slices"
	"strings"
	"sync"
	"sync/atomic"
	"time"

	"github.com/twmb/franz-go/pkg/kgo"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/internal/net/connection"
	"banyan/model"
)

// Kind is the driver's kind.
const Kind = "kafka"

const (
	variablePartitions = consumer.VariableOwn + iota
	variableOffline
)

// joinTimeout is how long joining the group may take before a poll fails. It exceeds an ordinary
// rebalance, and the 3 s by which brokers delay a new group.
const joinTimeout = 8 * time.Second

var schema = &model.Schema{
	Kind: Kind, Description: "Consumes a Kafka topic as events, alone or shared with other nodes.",
	Traits: model.Traits{Tenants: model.Refused},
	Form:   form,
	Settings: slices.Concat(consumer.Settings, []model.Setting{
		model.TextOption("topic", model.Plain, "The topic to consume. It must exist."),
		model.Option("group", model.Plain, model.String(""), "The consumer group; banyan-TOPIC if empty. Nodes with the same group share the records."),
		model.Option("mechanism", model.DirectsSecrets, model.String("scram-sha-512"), "SASL mechanism, used with a username: scram-sha-512, scram-sha-256 or plain."),
		model.Option("session_timeout", model.Plain, model.Duration(45*time.Second), "How long the partitions of a silent node wait for it before other nodes take them, 1s to 30m."),
	}),
	Variables: slices.Concat(consumer.Variables, []model.Variable{
		{Name: "partitions", Type: model.TypeInt64, Description: "Number of partitions that are assigned to this node."},
		{Name: "offline_partitions", Type: model.TypeInt64, Description: "Number of the topic's partitions that have no leader that this node can reach."},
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

var _ devices.Driver = Driver{}

// Schema declares what all such devices have.
func (Driver) Schema() *model.Schema { return schema }

// Open validates the settings.
func (driver Driver) Open(s devices.Settings) (devices.Device, error) {
	cluster, err := connection.NewKafka(consumer.ServerOf(s), strings.ToLower(s["mechanism"].Text()))
	d := &device{cluster: cluster, tls: s["tls"].Bool(), topic: s["topic"].Text(), session: s["session_timeout"].Duration()}
	if err = cmp.Or(err, connection.CheckTopic(d.topic)); err != nil {
		return nil, err
	}
	if d.Device, err = consumer.Open(s, driver.Formats); err != nil {
		return nil, err
	}
	d.lastRestore = driver.LastRestore
	d.Group = cmp.Or(d.Group, "banyan-"+d.topic) // a rebalance pauses all topics of a group
	return d, nil
}

type device struct {
	*consumer.Device
	lastRestore consumer.LastRestore
	cluster     *connection.Kafka
	tls         bool
	topic       string
	session     time.Duration

	reporting sync.Mutex // guards the rest, and orders its publication
	assigned  int
	joining   time.Time // when the wait for an assignment began; zero if not waiting
}

var _ devices.Streamer = (*device)(nil)

// Poll measures the group's lag. It connects anew, because the stream's client hides an outage
// behind its retries.
func (d *device) Poll(ctx context.Context, publish devices.Publisher) error {
	var watch dialWatch
	client, err := d.cluster.Client(ctx, kgo.WithContext(ctx), kgo.WithHooks(&watch), kgo.RequestRetries(3),
		kgo.RetryBackoffFn(func(int) time.Duration { return 100 * time.Millisecond }))
	if err != nil {
		return err
	}
	defer client.Close()

	t, err := d.describe(ctx, client)
	if err != nil {
		err = d.failure(cmp.Or(ctx.Err(), err))
		if d.tls && !watch.connected.Load() && model.KindOf(err) == model.KindTimeout {
			return model.Errorf(model.KindTimeout, "%v; if the broker does not use TLS, set tls=false", err)
		}
		return err
	}
	lag, offline, err := t.lag(ctx)
	if err != nil {
		return d.failure(cmp.Or(ctx.Err(), err))
	}

	if offline > 0 {
		d.ReportUnknownLag(publish)
	} else {
		d.Report(publish, lag)
	}
	publish.PublishScalars(variableOffline, model.TimeOf(time.Now()), []uint64{uint64(offline)})
	d.reportAssigned(publish)
	return d.checkJoined()
}

// Repeatable is true: a poll only reads.
func (*device) Repeatable() bool { return true }

// checkJoined returns an error if this node has waited too long for an assignment.
func (d *device) checkJoined() error {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	if d.joining.IsZero() || time.Since(d.joining) < joinTimeout {
		return nil
	}
	return fmt.Errorf("waiting to join the group %s: a silent member holds it up until its session_timeout has passed", d.Group)
}

func (d *device) setJoining() {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	d.assigned = 0
	if d.joining.IsZero() {
		d.joining = time.Now()
	}
}

func (d *device) setAssigned(partitions int) {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	d.assigned, d.joining = partitions, time.Time{}
}

func (d *device) reportAssigned(publish devices.Publisher) {
	d.reporting.Lock()
	defer d.reporting.Unlock()
	publish.PublishScalars(variablePartitions, model.TimeOf(time.Now()), []uint64{uint64(d.assigned)})
}

// notKafka matches errors for which the client exports no type.
var notKafka = regexp.MustCompile(`invalid (large|negative) response size`)

// dialWatch notes whether a connection to any broker was set up, including TLS.
type dialWatch struct{ connected atomic.Bool }

// OnBrokerConnect implements kgo.HookBrokerConnect.
func (w *dialWatch) OnBrokerConnect(_ kgo.BrokerMetadata, _ time.Duration, _ net.Conn, err error) {
	if err == nil {
		w.connected.Store(true)
	}
}

func (d *device) failure(err error) error {
	if errors.Is(err, io.EOF) { // which is how many brokers refuse a client
		return errors.New("the broker closed the connection: if that lasts, check tls and the SASL credentials")
	}
	if err != nil && notKafka.MatchString(err.Error()) {
		return errors.New("the answer is not Kafka's protocol, or has over 100 MiB: check the port in address, and tls")
	}
	return devices.NetworkError("reading the topic "+d.topic, err)
}
