package connlimit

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

// SecureOr is like Secure, but first offers each connection to divert.
func (l *Listener) SecureOr(divert Divert, config *tls.Config, frames *Frames) net.Listener {
	undiverted := newPreparingListener(l, func(conn net.Conn) net.Conn {
		c := ConnOf(conn)
		if divert(c, c.peekProtocols()) {
			return nil
		}
		return c
	})
	return &secured{Listener: undiverted, config: config, frames: frames}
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
	_ = tls.Server(peekConn{c}, config).Handshake() //nolint:noctx // the connection's time limit ends it
	return protocols
}

// peekConn buffers what it reads for the next reader, and refuses writes.
type peekConn struct{ *Conn }

// Read implements net.Conn.
func (p peekConn) Read(b []byte) (int, error) {
	n, err := p.readLimited(b)
	if n > 0 {
		p.unread = cmp.Or(p.unread, &bytes.Buffer{})
		p.unread.Write(b[:n])
	}
	return n, err
}

// Write implements net.Conn.
func (peekConn) Write([]byte) (int, error) { return 0, io.ErrClosedPipe }

// Adopt puts conn under this listener's limits, keyed by conn's own remote address. conn is
// tunnelled through outer, which another listener accepted and now stops counting. Until the result
// is authenticated, the time that outer has already used counts against it, and outer's byte limit
// still applies.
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
	if c.pending && c.countedAs != source {
		l.removePending(c)
		c.countedAs = source
		victim = l.chooseVictim(source)
		l.addPending(c, victim)
	}
	l.mu.Unlock()

	if victim != nil {
		_ = victim.Close()
	}
}
