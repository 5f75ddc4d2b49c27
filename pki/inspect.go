package pki

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"errors"
	"net"
)

// Seen is what the other end of a connection presented.
type Seen struct {
	Peer         Peer // its claimed identity
	Certificates []*x509.Certificate
}

var errSeen = errors.New("seen")

// Glance starts a handshake like Connect, but closes the connection once it has seen the server's
// certificate. It never sends its own, so the other end does not treat it as a connection attempt.
// The error is the reason why Connect would refuse the server, or nil. It does not reveal whether
// the server would accept this node.
func Glance(ctx context.Context, conn net.Conn, config Config) (Seen, error) {
	defer func() { _ = conn.Close() }()
	config.Admit = func(Peer) error { return nil }
	if err := config.validate(true); err != nil {
		return Seen{}, err
	}
	a := &attempt{config: config, dialled: true, verifyErr: errUnverified, raw: &guardedConn{Conn: conn, dialled: true, remaining: MaxHandshakeBytes}}
	ctx, cancel := context.WithTimeout(ctx, config.Timeout)
	defer cancel()
	var seen Seen
	settings := a.tlsConfig()
	verify := settings.VerifyConnection
	settings.VerifyConnection = func(state tls.ConnectionState) error {
		_ = verify(state) // stores its result in a.verifyErr
		seen.Certificates = state.PeerCertificates
		return errSeen
	}
	err := tls.Client(a.raw, settings).HandshakeContext(ctx)
	seen.Peer = a.peer
	switch {
	case errors.Is(err, errSeen):
		return seen, a.verifyErr
	case err == nil:
		return seen, errUnverified
	}
	return seen, a.withOperation(ctx, a.explain(ctx, err))
}
