package nats

import (
	"cmp"
	"context"
	"errors"
	"fmt"
	"strings"

	"github.com/nats-io/nats.go"
	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices"
	"banyan/devices/internal/consumer"
	"banyan/model"
)

// maxAckPending lets 50 nodes each work on a full batch.
const maxAckPending = 50 * consumer.MaxRecords

// session is one connection to a stream.
type session struct {
	*device
	conn   *nats.Conn
	stream jetstream.Stream
}

// withSession runs work on a new connection, with a context that ends when the connection fails.
func (d *device) withSession(ctx context.Context, work func(context.Context, *session) error) error {
	alive, fail := context.WithCancelCause(ctx)
	defer fail(nil)
	conn, err := d.cluster.Connect(ctx, fail)
	if err != nil {
		return devices.NetworkError("connecting to NATS", err)
	}
	defer conn.Close()

	api, err := jetstream.New(conn, jetstream.WithDefaultTimeout(consumer.RequestTimeout))
	if err != nil {
		return err
	}
	stream, err := retry(alive, func(ctx context.Context) (jetstream.Stream, error) { return api.Stream(ctx, d.name) })
	s := &session{device: d, conn: conn, stream: stream}
	if err == nil {
		err = s.checkSubject(alive)
	}
	if err == nil {
		err = work(alive, s)
	}

	switch {
	case err == nil:
		return nil
	case errors.Is(err, jetstream.ErrStreamNotFound):
		return model.Errorf(model.KindNotFound, "the stream %s does not exist", d.name)
	}
	return devices.NetworkError("reading the stream "+d.name, cmp.Or(context.Cause(alive), err))
}

func (s *session) streamInfo(ctx context.Context, options ...jetstream.StreamInfoOpt) (*jetstream.StreamInfo, error) {
	return retry(ctx, func(ctx context.Context) (*jetstream.StreamInfo, error) { return s.stream.Info(ctx, options...) })
}

// groupInfo returns the state of the group's consumer, or an error if it could lose messages.
func (s *session) groupInfo(ctx context.Context) (*jetstream.ConsumerInfo, error) {
	found, err := retry(ctx, func(ctx context.Context) (jetstream.Consumer, error) { return s.stream.Consumer(ctx, s.Group) })
	if err != nil {
		return nil, err
	}
	if problem := s.unsuitable(&found.CachedInfo().Config); problem != "" {
		return nil, model.Errorf(model.KindInvalid, "the consumer %s %s: change it at the server, or choose another group", s.Group, problem)
	}
	return found.CachedInfo(), nil
}

// unsuitable says why a consumer's configuration cannot be used, or returns "".
func (s *session) unsuitable(c *jetstream.ConsumerConfig) string {
	switch {
	case c.AckPolicy != jetstream.AckExplicitPolicy:
		return "does not have the ack policy explicit"
	case c.MaxDeliver > 0:
		return "has max_deliver, which would drop messages while they cannot be stored"
	case c.HeadersOnly:
		return "delivers only headers"
	case c.AckWait < minAckWait:
		return "has an ack_wait below " + minAckWait.String()
	case filterOf(c) != s.subject:
		return fmt.Sprintf("has the filter %q, but subject is %q", filterOf(c), s.subject)
	}
	return ""
}

func filterOf(c *jetstream.ConsumerConfig) string {
	return c.FilterSubject + strings.Join(c.FilterSubjects, ",")
}

// ensureGroup creates the group's consumer if it is missing. It never changes one, since other nodes
// use it too.
func (s *session) ensureGroup(ctx context.Context, skipExisting bool) (*jetstream.ConsumerInfo, error) {
	info, err := s.groupInfo(ctx)
	if !errors.Is(err, jetstream.ErrConsumerNotFound) {
		return info, err
	}

	config := jetstream.ConsumerConfig{
		Durable: s.Group, FilterSubject: s.subject, AckPolicy: jetstream.AckExplicitPolicy, AckWait: s.ackWait,
		MaxAckPending: capAt(maxAckPending, s.stream.CachedInfo().Config.ConsumerLimits.MaxAckPending),
	}
	if skipExisting {
		config.DeliverPolicy = jetstream.DeliverNewPolicy
	}
	_, err = retry(ctx, func(ctx context.Context) (jetstream.Consumer, error) { return s.stream.CreateConsumer(ctx, config) })
	if err != nil && !errors.Is(err, jetstream.ErrConsumerExists) {
		return nil, fmt.Errorf("creating the consumer %s: %w", s.Group, err)
	}
	return s.groupInfo(ctx)
}

// capAt applies a limit of the server. A limit that is not positive means none.
func capAt[N ~int | ~int64](wanted, limit N) N {
	if limit > 0 {
		return min(wanted, limit)
	}
	return wanted
}
