package amqp

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"fmt"
	"net/url"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/net/egress"

	amqp091 "github.com/rabbitmq/amqp091-go"
)

// broker says how to reach a queue.
type broker struct {
	endpoint        devices.Endpoint
	tls             *tls.Config // nil without TLS
	vhost           string
	credentials     amqp091.Authentication
	queue, exchange string
	keys            []string
}

func brokerOf(s devices.Settings) (*broker, error) {
	u, err := url.Parse(s["url"].Text())
	ports := map[string]uint16{"amqp": 5672, "amqps": 5671}
	knownScheme := err == nil && ports[u.Scheme] != 0
	if !knownScheme || u.User != nil || u.RawQuery != "" {
		return nil, devices.BadSetting("url", "write amqp://HOST:PORT/VHOST or amqps://HOST:PORT/VHOST, and give credentials in user and password")
	}
	b := &broker{
		vhost: cmp.Or(strings.TrimPrefix(u.Path, "/"), "/"), queue: s["queue"].Text(), exchange: s["exchange"].Text(),
		credentials: &amqp091.PlainAuth{Username: s["user"].Text(), Password: s["password"].Text()},
	}
	if b.endpoint, err = devices.ParseEndpoint("url", u.Host, ports[u.Scheme]); err != nil {
		return nil, err
	}
	if u.Scheme == "amqps" {
		if b.tls, err = devices.ClientTLS(s, b.endpoint.Host); err != nil {
			return nil, err
		}
	}
	for key := range strings.SplitSeq(s["routing_keys"].Text(), ",") {
		b.keys = append(b.keys, strings.TrimSpace(key))
	}
	for setting, names := range map[string][]string{"url": {b.vhost}, "queue": {b.queue}, "exchange": {b.exchange}, "routing_keys": b.keys} {
		if slices.ContainsFunc(names, func(name string) bool { return len(name) > 255 }) {
			return nil, devices.BadSetting(setting, "a name has at most 255 bytes")
		}
	}
	switch {
	case b.queue == "":
		return nil, devices.BadSetting("queue", "it is missing")
	case s["user"].Text() != "":
	case b.tls != nil && b.tls.GetClientCertificate != nil:
		b.credentials = &amqp091.ExternalAuth{}
	default:
		return nil, devices.BadSetting("user", "give a user, or amqps:// with a client certificate")
	}
	return b, nil
}

const (
	connectWithin = 30 * time.Second
	closeWithin   = time.Second
)

// withChannel connects and calls use with a channel. The library's calls take no context, so the
// socket is closed a grace period after ctx ends. The broker then requeues unacknowledged messages.
func (b *broker) withChannel(ctx context.Context, grace time.Duration, use func(*amqp091.Channel) error) error {
	dialing, cancel := context.WithTimeout(ctx, connectWithin)
	defer cancel()
	socket, err := egress.Dial(dialing, "tcp", b.endpoint.String())
	if err != nil {
		return b.explain(ctx, err)
	}
	defer socket.Close()
	defer context.AfterFunc(ctx, func() { time.AfterFunc(grace, func() { _ = socket.Close() }) })()
	_ = socket.SetDeadline(time.Now().Add(connectWithin)) // the library replaces it once it is connected
	wire := socket
	if b.tls != nil {
		secure := tls.Client(socket, b.tls)
		if err := secure.HandshakeContext(dialing); err != nil {
			return b.explain(ctx, err)
		}
		wire = secure
	}
	conn, err := amqp091.Open(wire, amqp091.Config{
		SASL: []amqp091.Authentication{b.credentials}, Vhost: b.vhost, Locale: "en_US", Heartbeat: 10 * time.Second, FrameSize: 128 << 10,
		Properties: amqp091.Table{"product": "Banyan", "capabilities": amqp091.Table{"consumer_cancel_notify": true}},
	})
	if err != nil {
		return b.explain(ctx, err)
	}
	defer func() { _ = conn.CloseDeadline(time.Now().Add(closeWithin)) }()
	channel, err := conn.Channel()
	if err == nil {
		err = use(channel)
	}
	return b.explain(ctx, err)
}

// explain turns an error from the library into one that names the broker. It returns nil for nil.
func (b *broker) explain(ctx context.Context, err error) error {
	var refusal *amqp091.Error
	switch {
	case err == nil:
	case ctx.Err() != nil:
		err = ctx.Err()
	case errors.As(err, &refusal):
		return fmt.Errorf("the broker at %s: %.300s", b.endpoint, refusal.Reason)
	}
	return devices.NetworkError("the broker at "+b.endpoint.String(), err)
}

// prepare creates and binds the queue if an exchange is given, and returns its length.
func (b *broker) prepare(channel *amqp091.Channel) (int, error) {
	if b.exchange == "" {
		return b.backlog(channel)
	}
	queue, err := channel.QueueDeclare(b.queue, true, false, false, false, nil)
	for _, key := range b.keys {
		if err == nil {
			err = channel.QueueBind(b.queue, key, b.exchange, false, nil)
		}
	}
	return queue.Messages, err
}

func (b *broker) backlog(channel *amqp091.Channel) (int, error) {
	queue, err := channel.QueueDeclarePassive(b.queue, true, false, false, false, nil)
	return queue.Messages, err
}
