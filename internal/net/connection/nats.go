package connection

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"strings"
	"time"

	"github.com/nats-io/nats.go"

	"banyan/internal/net/egress"
)

// natsWriteTimeout limits a write to a server that has stopped reading.
const natsWriteTimeout = 30 * time.Second

// NATS is the validated settings of a NATS cluster.
type NATS struct {
	server             Server
	tls                *tls.Config
	token, credentials string
}

// NewNATS validates the settings. credentials is the content of a .creds file.
func NewNATS(server Server, token, credentials string) (*NATS, error) {
	config, err := server.Validate("nats.example:4222")
	if err != nil {
		return nil, err
	}
	return &NATS{server: server, tls: config, token: token, credentials: credentials}, nil
}

// Connect connects to one of the servers that the allow-list of ctx permits. The connection may
// outlive ctx. broken is called when it closes, and for errors such as a missing permission.
//
// It never reconnects, because the library would send later messages past those that were lost.
func (n *NATS) Connect(ctx context.Context, broken func(error)) (*nats.Conn, error) {
	var dialErr error
	detach := func() bool { return false }
	dial := natsDialer(func(network, address string) (conn net.Conn, _ error) {
		detach()
		limited, cancel := context.WithTimeout(ctx, nats.DefaultTimeout)
		defer cancel()
		if conn, dialErr = egress.Dial(limited, network, address); dialErr == nil {
			detach = context.AfterFunc(ctx, func() { _ = conn.Close() }) // interrupts the handshake
		}
		return conn, dialErr
	})

	options := append(n.options(), nats.SetCustomDialer(dial), nats.SkipHostLookup(),
		nats.ErrorHandler(func(_ *nats.Conn, _ *nats.Subscription, err error) { broken(err) }),
		nats.ClosedHandler(func(c *nats.Conn) { broken(errors.Join(nats.ErrConnectionClosed, c.LastError())) }))
	conn, err := nats.Connect("nats://"+strings.Join(n.server.Addresses, ",nats://"), options...)
	detach()
	if errors.Is(err, nats.ErrNoServers) { // which does not say why
		err = cmp.Or(dialErr, err)
	}
	if err != nil {
		return nil, cmp.Or(ctx.Err(), err)
	}
	return conn, nil
}

func (n *NATS) options() []nats.Option {
	options := []nats.Option{nats.Name("banyan"), nats.NoReconnect(), nats.FlusherTimeout(natsWriteTimeout)}
	if n.tls != nil {
		options = append(options, nats.Secure(n.tls.Clone()))
	}
	switch {
	case n.credentials != "":
		options = append(options, nats.UserCredentialBytes([]byte(n.credentials)))
	case n.token != "":
		options = append(options, nats.Token(n.token))
	case n.server.Username != "":
		options = append(options, nats.UserInfo(n.server.Username, n.server.Password))
	}
	return options
}

type natsDialer func(network, address string) (net.Conn, error)

func (d natsDialer) Dial(network, address string) (net.Conn, error) { return d(network, address) }
