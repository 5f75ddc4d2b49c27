package pki

import (
	"errors"
	"net"
	"sync/atomic"
)

// guardedConn sits below TLS and protects the handshake. Until authenticated is set, it limits the
// bytes read and rejects anything that is not TLS. Plaintext gets no response, because even a TLS alert
// would tell a scanner what is listening.
type guardedConn struct {
	net.Conn
	dialled       bool
	authenticated atomic.Bool

	// Used only by the handshake goroutine, until authenticated is set.
	remaining int // bytes that may still be read
	begun     bool
	plaintext bool
	exceeded  bool
	first     string // the first bytes of plaintext, for the error message
}

var errGuard = errors.New("the other end broke a rule of the handshake")

// The first byte of a TLS record.
const (
	recordAlert     = 21
	recordHandshake = 22
)

// NetConn returns the underlying connection.
func (g *guardedConn) NetConn() net.Conn { return g.Conn }

// Read implements net.Conn.
func (g *guardedConn) Read(p []byte) (int, error) {
	if g.authenticated.Load() {
		return g.Conn.Read(p)
	}
	if g.plaintext {
		return 0, errGuard
	}
	if g.remaining <= 0 {
		g.exceeded = true
		return 0, errGuard
	}
	n, err := g.Conn.Read(p[:min(len(p), g.remaining)])
	if n > 0 && !g.begun {
		g.begun = true
		if p[0] != recordHandshake && !(g.dialled && p[0] == recordAlert) {
			g.plaintext = true
			g.first = quoted(string(p[:min(n, 12)]))
			return 0, errGuard
		}
	}
	g.remaining -= n
	return n, err
}
