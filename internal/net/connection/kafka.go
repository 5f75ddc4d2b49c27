package connection

import (
	"context"
	"crypto/tls"
	"net"

	"github.com/twmb/franz-go/pkg/kgo"
	"github.com/twmb/franz-go/pkg/sasl"
	"github.com/twmb/franz-go/pkg/sasl/plain"
	"github.com/twmb/franz-go/pkg/sasl/scram"

	"banyan/internal/invalid"
	"banyan/internal/net/egress"
	"banyan/internal/text/lazyregexp"
)

var kafkaTopic = lazyregexp.New(`^[A-Za-z0-9._-]{1,249}$`)

// CheckTopic validates the setting topic.
func CheckTopic(topic string) error {
	if !kafkaTopic.MatchString(topic) || topic == "." || topic == ".." {
		return invalid.Setting("topic", "write it like banyan.events", "expected up to 249 letters, digits, dots, dashes and underscores")
	}
	return nil
}

// Kafka is the validated settings of a Kafka cluster.
type Kafka struct {
	server    Server
	tls       *tls.Config
	mechanism sasl.Mechanism
}

// NewKafka validates the settings. The SASL mechanism is used if there is a user name.
func NewKafka(server Server, mechanism string) (*Kafka, error) {
	config, err := server.Validate("kafka.example:9093")
	if err != nil {
		return nil, err
	}

	k := &Kafka{server: server, tls: config}
	switch auth := (scram.Auth{User: server.Username, Pass: server.Password}); mechanism {
	case "scram-sha-512":
		k.mechanism = auth.AsSha512Mechanism()
	case "scram-sha-256":
		k.mechanism = auth.AsSha256Mechanism()
	case "plain":
		k.mechanism = plain.Auth{User: auth.User, Pass: auth.Pass}.AsMechanism()
	default:
		return nil, invalid.Setting("mechanism", "use scram-sha-512, scram-sha-256 or plain", "%.40q is not supported", mechanism)
	}
	return k, nil
}

// Client returns a client that connects on demand, and may outlive ctx. The allow-list of ctx
// applies to every broker, including those that the cluster advertises.
func (k *Kafka) Client(ctx context.Context, options ...kgo.Opt) (*kgo.Client, error) {
	dial := func(request context.Context, network, address string) (net.Conn, error) {
		allowed, cancel := context.WithTimeout(context.WithoutCancel(ctx), dialTimeout)
		defer cancel()
		defer context.AfterFunc(request, cancel)()
		return k.dial(allowed, network, address)
	}

	common := []kgo.Opt{kgo.SeedBrokers(k.server.Addresses...), kgo.ClientID("banyan"), kgo.DisableClientMetrics(), kgo.Dialer(dial)}
	if k.server.Username != "" {
		common = append(common, kgo.SASL(k.mechanism))
	}
	return kgo.NewClient(append(common, options...)...)
}

func (k *Kafka) dial(ctx context.Context, network, address string) (net.Conn, error) {
	conn, err := egress.Dial(ctx, network, address)
	if err != nil || k.tls == nil {
		return conn, err
	}

	config := k.tls.Clone()
	config.ServerName, _, _ = net.SplitHostPort(address) // it has just been dialled
	secure := tls.Client(conn, config)
	if err := secure.HandshakeContext(ctx); err != nil {
		_ = conn.Close()
		return nil, err
	}
	return secure, nil
}
