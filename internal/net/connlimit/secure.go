package connlimit

import (
	"crypto/tls"
	"errors"
	"io"
	"net"
)

// Secure returns a TLS listener whose connections are rate-limited by frames. net/http serves them
// as unencrypted connections, HTTP/2 included, because it has no other way to accept already
// decrypted data. Handlers therefore cannot use Request.TLS.
func (l *Listener) Secure(config *tls.Config, frames *Frames) net.Listener {
	return &secured{Listener: l, config: config, frames: frames}
}

type secured struct {
	net.Listener
	config *tls.Config
	frames *Frames
}

// Accept returns the next connection. The TLS handshake runs on the first read.
func (s *secured) Accept() (net.Conn, error) {
	conn, err := s.Listener.Accept()
	if err != nil {
		return nil, err
	}
	below, ok := conn.(*Conn)
	if !ok {
		return nil, errors.New("the connection was not accepted by a connection limiter")
	}
	framed := s.frames.Wrap(tls.Server(Gather(below), s.config), below.source, false, below.closed)
	return &plaintextHintConn{Framed: framed}, nil
}

// plaintextHintConn answers a plaintext HTTP request with a single plaintext hint to use HTTPS.
type plaintextHintConn struct {
	*Framed
	begun bool // used only by the reader
}

// Read implements net.Conn.
func (g *plaintextHintConn) Read(p []byte) (int, error) {
	n, err := g.Framed.Read(p)
	if !g.begun {
		g.begun = true
		var recordErr tls.RecordHeaderError
		if errors.As(err, &recordErr) && recordErr.Conn != nil && looksLikeHTTP(recordErr.RecordHeader) {
			_, _ = io.WriteString(recordErr.Conn, "HTTP/1.0 400 Bad Request\r\n\r\nThis is HTTPS: ask with https:// in place of http://.\n")
			return 0, net.ErrClosed
		}
	}
	return n, err
}

func looksLikeHTTP(header [5]byte) bool {
	switch string(header[:]) {
	case "GET /", "HEAD ", "POST ", "PUT /", "OPTIO", "PRI *":
		return true
	}
	return false
}

// ConnOf returns the *Conn underlying a connection that a Listener accepted, with or without
// Secure. It returns nil for any other connection.
func ConnOf(conn net.Conn) *Conn {
	if plain, ok := conn.(*Conn); ok {
		return plain
	}
	if above, ok := conn.(interface{ NetConn() net.Conn }); ok {
		gathered, _ := above.NetConn().(*Gathered)
		if gathered == nil {
			return nil
		}
		c, _ := gathered.Conn.(*Conn)
		return c
	}
	return nil
}
