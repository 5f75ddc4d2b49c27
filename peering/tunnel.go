package peering

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"net"
	"net/http"
	"net/netip"
	"strings"
	"sync/atomic"
	"time"

	"banyan/internal/net/httpclient"

	"github.com/coder/websocket"
)

// A tunnel is a WebSocket that carries a link's own mutual TLS unchanged, through a proxy that
// terminates the outer TLS. The link trusts neither the tunnel's certificate nor its headers.
const (
	// TunnelPath is where a node's API accepts links.
	TunnelPath     = "/link"
	tunnelProtocol = "banyan-link"

	// tunnelHeader marks a refusal as the node's own, and not a proxy's. Its values follow.
	tunnelHeader    = "Banyan-Link"
	tunnelOff       = "off"
	tunnelNoUpgrade = "no-upgrade"

	// tunnelTimeout limits the outer TLS handshake and the upgrade. A proxy that inspects TLS makes a
	// connection of its own in that time.
	tunnelTimeout = 15 * time.Second
	// tunnelIdle is the maximum idle time. Proxies close idle connections, some after only 30 s.
	tunnelIdle = 25 * time.Second
)

// openTunnel upgrades a connection to a web server. It closes raw if it fails.
func openTunnel(ctx context.Context, raw net.Conn, server *webServer, limit time.Duration) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, limit)
	defer cancel()
	stop := context.AfterFunc(ctx, func() { _ = raw.Close() })

	socket, err := upgrade(ctx, raw, server)
	if !stop() {
		err = tunnelTimedOut(ctx, limit)
	}
	if err != nil {
		_ = raw.Close()
		if socket != nil {
			_ = socket.CloseNow()
		}
		return nil, err
	}
	return newTunnel(socket, raw, raw.RemoteAddr()), nil
}

func upgrade(ctx context.Context, raw net.Conn, server *webServer) (*websocket.Conn, error) {
	outer := tls.Client(raw, &tls.Config{
		ServerName: hostName(server.address), NextProtos: []string{"http/1.1"}, MinVersion: tls.VersionTLS12,
		InsecureSkipVerify: true, // the link's own TLS authenticates the peer, and nothing else is sent
		GetClientCertificate: func(*tls.CertificateRequestInfo) (*tls.Certificate, error) {
			server.asksForCertificate = true
			return &tls.Certificate{}, nil
		},
	})
	if err := outer.HandshakeContext(ctx); err != nil {
		return nil, server.broken(err)
	}
	server.chain = outer.ConnectionState().PeerCertificates

	// The client uses one connection whose TLS handshake is already done, so the URL says http.
	client := httpclient.New(httpclient.Config{
		Proxy: httpclient.Direct, KeepAlive: time.Second,
		Dial: func(context.Context, string, string) (net.Conn, error) { return outer, nil },
	})
	// The address goes into the Host header alone, where an IPv6 zone needs no escaping.
	socket, answer, err := websocket.Dial(ctx, "http://peer"+server.path, &websocket.DialOptions{ //nolint:bodyclose // the library has closed it
		HTTPClient: client, Host: strings.TrimSuffix(server.address, ":443"), Subprotocols: []string{tunnelProtocol},
		HTTPHeader: http.Header{"User-Agent": {tunnelProtocol}},
	})
	switch {
	case err == nil:
		return socket, nil
	case answer == nil:
		return nil, server.broken(err)
	}
	return nil, server.refused(answer)
}

// RefuseTunnel answers a request for TunnelPath on a node that accepts no links there.
func RefuseTunnel(w http.ResponseWriter) {
	w.Header().Set(tunnelHeader, tunnelOff)
	http.Error(w, "this node does not accept links at this address", http.StatusForbidden)
}

// AcceptTunnel upgrades a request for TunnelPath that arrived on the underlying connection. The
// result is not authenticated, and has the request's remote address. If it is nil, an error
// response has been sent.
func AcceptTunnel(w http.ResponseWriter, r *http.Request, underlying net.Conn) net.Conn {
	if r.Proto != "HTTP/1.1" || !strings.EqualFold(r.Header.Get("Upgrade"), "websocket") || !asksForUpgrade(r) {
		w.Header().Set(tunnelHeader, tunnelNoUpgrade)
		http.Error(w, "links between nodes connect here, as a WebSocket", http.StatusUpgradeRequired)
		return nil
	}
	socket, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{tunnelProtocol}})
	if err != nil {
		return nil
	}

	remote := underlying.RemoteAddr()
	if client, err := netip.ParseAddrPort(r.RemoteAddr); err == nil {
		remote = net.TCPAddrFromAddrPort(client)
	}
	return newTunnel(socket, underlying, remote)
}

func asksForUpgrade(r *http.Request) bool {
	return strings.Contains(strings.ToLower(strings.Join(r.Header.Values("Connection"), ",")), "upgrade")
}

// tunnel is the stream of bytes inside a WebSocket.
type tunnel struct {
	net.Conn
	socket     *websocket.Conn
	underlying net.Conn
	remote     net.Addr

	opened    time.Time
	lastWrite atomic.Int64 // time of the last write, as a time.Duration since opened
	idle      *time.Timer
	closed    atomic.Bool
}

func newTunnel(socket *websocket.Conn, underlying net.Conn, remote net.Addr) *tunnel {
	t := &tunnel{
		Conn: websocket.NetConn(context.Background(), socket, websocket.MessageBinary), socket: socket, underlying: underlying, remote: remote,
		opened: time.Now(),
	}
	t.idle = time.AfterFunc(time.Hour, t.keepOpen)
	t.idle.Reset(tunnelIdle) // only now, since keepOpen uses the field
	return t
}

// keepOpen sends an empty message after a silence. Heartbeats may be rarer than a proxy allows, and a
// link's second connection has none.
func (t *tunnel) keepOpen() {
	silence := time.Since(t.opened) - time.Duration(t.lastWrite.Load())
	if silence >= tunnelIdle {
		if _, err := t.Write(nil); err != nil {
			return
		}
		silence = 0
	}
	if !t.closed.Load() {
		t.idle.Reset(tunnelIdle - silence)
	}
}

// Read implements net.Conn.
func (t *tunnel) Read(p []byte) (int, error) {
	n, err := t.Conn.Read(p)
	if errors.Is(err, io.EOF) || errors.Is(err, io.ErrUnexpectedEOF) {
		err = io.EOF // as from TCP, without the library's wrapping
	}
	return n, err
}

// Write implements net.Conn.
func (t *tunnel) Write(p []byte) (int, error) {
	t.lastWrite.Store(int64(time.Since(t.opened)))
	return t.Conn.Write(p)
}

// RemoteAddr implements net.Conn.
func (t *tunnel) RemoteAddr() net.Addr { return t.remote }

// Close closes the connection at once. The closing handshakes of WebSocket and TLS would wait for a
// peer that does not read.
func (t *tunnel) Close() error {
	t.closed.Store(true)
	t.idle.Stop()
	err := t.underlying.Close()
	_ = t.socket.CloseNow()
	_ = t.Conn.Close() // stops its timers
	return err
}
