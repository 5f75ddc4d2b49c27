package cli

import (
	"cmp"
	"context"
	"crypto/tls"
	"errors"
	"net"
	"net/http"
	"net/url"
	"slices"
	"time"
)

const (
	// connectTimeout limits a TCP connection attempt, and then the TLS handshake.
	connectTimeout = 10 * time.Second
	// nextMemberAfter is how long an address gets before the next member is tried as well.
	nextMemberAfter = 300 * time.Millisecond
)

// memberDialer connects to a cluster through whichever member first completes a TLS handshake.
//
// TLS ends at the leader, so a handshake shows that the member reaches one. A member that is cut off
// accepts the connection too, but holds it for seconds before it answers with a refusal of its own.
// No request is sent until one connection is chosen, so none is ever sent twice.
type memberDialer struct {
	to        *Target
	transport *http.Transport
}

// attempt is the outcome of connecting to one address.
type attempt struct {
	index    int
	conn     net.Conn
	accepted bool // something listens there
	err      error
}

// dialTLS is as http.Transport.DialTLSContext. The certificate is checked against the host of address,
// whichever member answers.
func (d memberDialer) dialTLS(ctx context.Context, network, address string) (net.Conn, error) {
	config := d.transport.TLSClientConfig.Clone() // only now has the transport added its protocols
	config.ServerName, _, _ = net.SplitHostPort(address)
	addresses := d.addresses(address)

	ctx, cancel := context.WithCancel(ctx)
	defer cancel()
	ended, failures := make(chan attempt), make([]attempt, len(addresses))
	for started, failed := 0, 0; failed < len(addresses); {
		if i := started; i < len(addresses) {
			started++
			go func() {
				a := d.connect(ctx, network, addresses[i], config)
				a.index = i
				select {
				case ended <- a:
				case <-ctx.Done():
					if a.conn != nil {
						_ = a.conn.Close()
					}
				}
			}()
		}
		select {
		case a := <-ended:
			if a.err == nil {
				return a.conn, nil
			}
			failures[a.index] = a
			failed++
		case <-time.After(nextMemberAfter):
		case <-ctx.Done():
			return nil, ctx.Err()
		}
	}

	// A failed handshake, as with a wrong CA, says more than a member that is down.
	first := slices.IndexFunc(failures, func(a attempt) bool { return a.accepted })
	return nil, failures[max(first, 0)].err
}

// addresses returns address and then the other members, unless address is that of a proxy.
func (d memberDialer) addresses(address string) []string {
	u, err := url.Parse(d.to.URL)
	if err != nil || net.JoinHostPort(u.Hostname(), cmp.Or(u.Port(), "443")) != address {
		return []string{address}
	}
	others := slices.DeleteFunc(slices.Clone(d.to.members), func(m string) bool { return m == address })
	return append([]string{address}, others...)
}

func (d memberDialer) connect(ctx context.Context, network, address string, config *tls.Config) attempt {
	raw, err := d.transport.DialContext(ctx, network, address)
	if err != nil {
		return attempt{err: err}
	}

	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	conn := tls.Client(raw, config)
	if err := conn.HandshakeContext(ctx); err != nil {
		_ = raw.Close()
		if ctx.Err() != nil {
			err = errHandshakeTimeout
		}
		return attempt{accepted: true, err: err}
	}
	return attempt{conn: conn, accepted: true}
}

var errHandshakeTimeout = errors.New("TLS handshake timeout")
