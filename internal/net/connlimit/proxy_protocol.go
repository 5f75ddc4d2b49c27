package connlimit

import (
	"bufio"
	"bytes"
	"errors"
	"io"
	"net"
	"net/netip"
	"slices"
	"time"

	"github.com/pires/go-proxyproto"
)

// A listener's responses to an unexpected and to a missing PROXY protocol header. A node that dials
// recognises them by their first 12 bytes, and reports the cause.
const (
	UnexpectedProxyHeader = "PROXY unwanted: this sender is not in listeners.proxy_protocol\r\n"
	MissingProxyHeader    = "PROXY wanted: this sender is in listeners.proxy_protocol\r\n"
)

// Limits of a header of the PROXY protocol.
const (
	proxyHeaderWithin = 5 * time.Second
	proxyHeaderBytes  = 8 << 10
	// lingerTime is how long a refused sender may go on sending. Closing with unread data would reset
	// the connection, and discard the answer.
	lingerTime = time.Second
)

// ProxiedAddr is a client address that a load balancer has reported in the PROXY protocol. Such a
// balancer does not inspect requests, so their HTTP headers come from the client and are untrusted.
type ProxiedAddr struct{ net.Addr }

// IsProxied reports whether a remote address came in the PROXY protocol.
func IsProxied(address net.Addr) bool {
	_, ok := address.(ProxiedAddr)
	return ok
}

// WithProxyProtocol requires a PROXY protocol header, version 1 or 2, from these senders. Their
// connections then have the client's address. missing is called for each one that is refused.
func WithProxyProtocol(l net.Listener, senders []netip.Prefix, missing func(sender net.Addr, err error)) net.Listener {
	if len(senders) == 0 {
		return l
	}

	return newPreparingListener(l, func(conn net.Conn) net.Conn {
		from, _ := netip.ParseAddrPort(conn.RemoteAddr().String()) // no network contains the zero address
		sender := from.Addr().Unmap().WithZone("")
		if !slices.ContainsFunc(senders, func(network netip.Prefix) bool { return network.Contains(sender) }) {
			return conn
		}

		proxied, err := takeProxyHeader(conn)
		if err == nil {
			return proxied
		}
		if !errors.Is(err, io.EOF) { // a health check connects, and leaves
			missing(conn.RemoteAddr(), err)
			answerAndLinger(conn, MissingProxyHeader)
		}
		_ = conn.Close()
		return nil
	})
}

func takeProxyHeader(conn net.Conn) (net.Conn, error) {
	if err := conn.SetReadDeadline(time.Now().Add(proxyHeaderWithin)); err != nil {
		return nil, err
	}
	in := bufio.NewReader(io.LimitReader(conn, proxyHeaderBytes))
	if _, err := in.Peek(1); err != nil {
		return nil, err
	}
	header, err := proxyproto.Read(in)
	if err != nil {
		return nil, err
	}

	client := conn.RemoteAddr() // kept if the connection is the balancer's own, such as a health check
	if source, _, isTCP := header.TCPAddrs(); isTCP && header.Command.IsProxy() {
		client = source
	}
	proxied := &proxiedConn{Conn: conn, client: ProxiedAddr{client}}
	if rest, _ := in.Peek(in.Buffered()); len(rest) > 0 {
		proxied.unread = bytes.NewBuffer(rest)
	}
	return proxied, conn.SetReadDeadline(time.Time{})
}

// proxiedConn is a connection after its header.
type proxiedConn struct {
	net.Conn
	client net.Addr
	unread *bytes.Buffer // what arrived with the header; nil if there is nothing
}

// RemoteAddr implements net.Conn.
func (c *proxiedConn) RemoteAddr() net.Addr { return c.client }

// Read implements net.Conn.
func (c *proxiedConn) Read(p []byte) (int, error) {
	if c.unread == nil {
		return c.Conn.Read(p)
	}
	return takeFrom(&c.unread, p), nil
}

// takeFrom moves bytes from a buffer to p, and frees the buffer once it is empty.
func takeFrom(buffer **bytes.Buffer, p []byte) int {
	n := copy(p, (*buffer).Next(len(p)))
	if (*buffer).Len() == 0 {
		*buffer = nil
	}
	return n
}

var errProxyHeader = errors.New("the connection begins with a header of the PROXY protocol, but its sender is not listed")

// beginsWithProxyHeader reports whether a connection's first bytes are those of the PROXY protocol.
func beginsWithProxyHeader(first []byte) bool {
	return bytes.HasPrefix(first, proxyproto.SIGV1) || bytes.HasPrefix(first, proxyproto.SIGV2)
}

// answerAndLinger writes answer, and then discards input for up to lingerTime.
func answerAndLinger(conn net.Conn, answer string) {
	if conn.SetDeadline(time.Now().Add(lingerTime)) != nil {
		return
	}
	if _, err := io.WriteString(conn, answer); err == nil {
		_, _ = io.CopyN(io.Discard, conn, proxyHeaderBytes) // it ends with an error either way
	}
}
