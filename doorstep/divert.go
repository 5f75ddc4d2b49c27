package doorstep

import (
	"bytes"
	"cmp"
	"crypto/tls"
	"errors"
	"io"
	"net"
)

// Divert lets one port serve two protocols. It is given each connection with the ALPN protocols that
// its ClientHello offers, and reports whether it has taken the connection. The ClientHello can then
// be read again.
type Divert func(conn *Conn, protocols []string) (taken bool)

// SecureOr is Secure, for the connections that divert does not take.
func (l *Listener) SecureOr(divert Divert, config *tls.Config, frames *Frames) net.Listener {
	sorted := newPrepared(l, func(conn net.Conn) net.Conn {
		c := ConnOf(conn)
		if divert(c, c.peekProtocols()) {
			return nil
		}
		return c
	})
	return &secured{Listener: sorted, config: config, frames: frames}
}

var errPeeked = errors.New("the ClientHello has been read")

// peekProtocols returns the ALPN protocols of the ClientHello, or none if something else arrives.
// It parses without any cryptography, so it needs no handshake slot.
func (c *Conn) peekProtocols() (protocols []string) {
	config := &tls.Config{MinVersion: tls.VersionTLS12}
	config.GetConfigForClient = func(hello *tls.ClientHelloInfo) (*tls.Config, error) {
		protocols = hello.SupportedProtos
		return nil, errPeeked
	}
	_ = tls.Server(peeking{c}, config).Handshake() //nolint:noctx // the connection's time limit ends it
	return protocols
}

// peeking keeps what it reads for the next reader, and writes nothing.
type peeking struct{ *Conn }

// Read implements net.Conn.
func (p peeking) Read(b []byte) (int, error) {
	n, err := p.readLimited(b)
	if n > 0 {
		p.unread = cmp.Or(p.unread, &bytes.Buffer{})
		p.unread.Write(b[:n])
	}
	return n, err
}

// Write implements net.Conn.
func (peeking) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// Adopt puts conn under this listener's limits, by its own remote address. It is carried by outer,
// which another listener accepted and now stops counting. The time that outer has used counts, and
// so does its limit on bytes, until the result is let in.
func (l *Listener) Adopt(conn net.Conn, outer *Conn) *Conn {
	c := l.limit(conn)
	c.outer = outer
	if outer.handOver() {
		c.since = outer.since
	}
	l.admit(c)
	return c
}

// handOver takes the connection out of its listener's counts, and reports whether it was still
// unauthenticated. A reverse proxy may reuse one on which a user has authenticated.
func (c *Conn) handOver() (wasPending bool) {
	c.wrote.Store(true) // the adopting connection takes the handshake slot from now on
	c.releaseSlot()

	l := c.listener
	l.mu.Lock()
	defer l.mu.Unlock()
	wasPending = c.pending
	l.forget(c)
	return wasPending
}

// CountAs counts an unauthenticated connection against another source from now on: the client for
// which a trusted proxy has opened it.
func (c *Conn) CountAs(source string) {
	l := c.listener
	l.mu.Lock()
	var victim *Conn
	if c.pending && c.crowd != source {
		l.leave(c)
		c.crowd = source
		victim = l.chooseVictim(source)
		l.join(c, victim)
	}
	l.mu.Unlock()

	if victim != nil {
		_ = victim.Close()
	}
}
