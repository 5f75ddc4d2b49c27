package mqtt

import (
	"context"
	"crypto/tls"
	"net"
	"net/url"
	"strings"
	"time"

	"banyan/devices"
	"banyan/internal/net/egress"
	"banyan/internal/net/httpclient"

	"github.com/coder/websocket"
)

// scheme is what the scheme of a broker's URL means.
type scheme struct {
	port              string
	secure, webSocket bool
}

var schemes = map[string]scheme{
	"mqtt": {port: "1883"}, "tcp": {port: "1883"}, "mqtts": {port: "8883", secure: true}, "ssl": {port: "8883", secure: true},
	"ws": {port: "80", webSocket: true}, "wss": {port: "443", secure: true, webSocket: true},
}

// brokerOf parses the broker's address and connection options from the settings.
func brokerOf(s devices.Settings) (*broker, error) {
	u, err := url.Parse(s["url"].Text())
	isBrokerURL := err == nil && u.Hostname() != "" && schemes[u.Scheme].port != ""
	if !isBrokerURL || !schemes[u.Scheme].webSocket && strings.Trim(u.Path, "/") != "" {
		return nil, devices.BadSetting("url", "write mqtt://HOST:PORT, mqtts://HOST:PORT, ws://HOST:PORT/PATH or wss://HOST:PORT/PATH")
	}
	if u.User != nil {
		return nil, devices.BadSetting("url", "user and password have settings of their own")
	}
	port := u.Port()
	if port == "" {
		port = schemes[u.Scheme].port
	}
	b := &broker{
		url: u, address: net.JoinHostPort(u.Hostname(), port), maxPayload: maxPayload, connLock: make(chan struct{}, 1),
		clientID: s["client_id"].Text(), user: s["user"].Text(), password: s["password"].Text(),
	}
	if b.clientID == "" {
		b.clientID = generateClientID()
	}
	b.versions = map[string][]byte{
		"": {version5, version311}, "auto": {version5, version311}, "5": {version5}, "5.0": {version5}, "3.1.1": {version311}, "3.1": {version31},
	}[s["mqtt_version"].Text()]
	if b.versions == nil {
		return nil, devices.BadSetting("mqtt_version", "write auto, 5, 3.1.1 or 3.1")
	}
	if b.tls, err = devices.ClientTLS(s, u.Hostname()); err != nil || schemes[u.Scheme].secure {
		return b, err
	}
	b.tls = nil
	for _, name := range []string{devices.SettingCA, devices.SettingClientCertificate} {
		if s[name].Text() != "" {
			return nil, devices.BadSetting(name, "certificates are for mqtts:// and wss:// only")
		}
	}
	return b, nil
}

// dial opens the byte stream that packets travel in.
func (b *broker) dial(ctx context.Context, version byte) (*bounded, error) {
	ctx, cancel := context.WithTimeout(ctx, packetTimeout)
	defer cancel()
	conn, err := egress.Dial(ctx, "tcp", b.address)
	if err != nil {
		return nil, devices.NetworkError("connecting to the broker at "+b.address, err)
	}
	raw, what := conn, "TLS"
	if b.tls != nil {
		secured := tls.Client(conn, b.tls)
		conn, err = secured, secured.HandshakeContext(ctx)
	}
	if err == nil && schemes[b.url.Scheme].webSocket {
		what = "WebSocket"
		conn, err = b.upgrade(ctx, conn)
	}
	if err != nil {
		_ = raw.Close() // the connection is being discarded, so a close error does not matter
		return nil, devices.NetworkError(what+" handshake with the broker at "+b.address, err)
	}
	return newBounded(&layered{conn, raw}, b.maxPayload, version), nil
}

// upgrade starts a WebSocket on a connection that is already secured.
func (b *broker) upgrade(ctx context.Context, conn net.Conn) (net.Conn, error) {
	target := *b.url
	target.Scheme = "ws"
	if target.Path == "" {
		target.Path = "/mqtt"
	}
	client := httpclient.New(httpclient.Config{
		Proxy: httpclient.Direct,
		Dial:  func(context.Context, string, string) (net.Conn, error) { return conn, nil },
	})
	socket, _, err := websocket.Dial(ctx, target.String(), &websocket.DialOptions{HTTPClient: client, Subprotocols: []string{"mqtt"}}) //nolint:bodyclose // the library closes it
	if err != nil {
		return nil, err
	}
	return websocket.NetConn(context.WithoutCancel(ctx), socket, websocket.MessageBinary), nil
}

// layered is a connection through TLS or WebSocket whose writes and closes never block for long.
type layered struct {
	net.Conn
	raw net.Conn
}

func (s *layered) Write(p []byte) (int, error) {
	_ = s.raw.SetWriteDeadline(time.Now().Add(packetTimeout)) // if that fails, so does the write
	return s.Conn.Write(p)
}

// Close skips the closing handshakes of TLS and WebSocket, since MQTT has sent its own DISCONNECT.
func (s *layered) Close() error {
	err := s.raw.Close()
	_ = s.Conn.Close()
	return err
}
