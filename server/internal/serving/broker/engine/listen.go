package engine

import (
	"context"
	"crypto/tls"
	"errors"
	"io"
	"log"
	"net"
	"net/http"
	"sync"
	"time"

	"banyan/internal/net/connlimit"

	"github.com/coder/websocket"
)

// maxSigningIn bounds the connections of a listener that have not signed in. Devices reconnect all
// at once after an outage, often from one address.
const maxSigningIn = 1024

// Listener is a TCP port with its transport.
type Listener struct {
	socket    net.Listener
	tls       *tls.Config // nil without TLS
	webSocket bool
}

// Listen opens a port with open, or on this machine if that is nil.
func Listen(ctx context.Context, open func(string) (net.Listener, error), address string, secure *tls.Config, webSocket bool) (*Listener, error) {
	if open == nil {
		open = func(address string) (net.Listener, error) { return new(net.ListenConfig).Listen(ctx, "tcp", address) }
	}
	socket, err := open(address)
	if err != nil {
		return nil, err
	}
	return &Listener{connlimit.New(socket, connlimit.Config{Room: maxSigningIn}), secure, webSocket}, nil
}

// Address is HOST:PORT.
func (l *Listener) Address() string { return l.socket.Addr().String() }

// Close closes listeners.
func Close(listeners []*Listener) {
	for _, l := range listeners {
		_ = l.socket.Close() // nothing is lost
	}
}

// Accept implements net.Listener. It waits out a shortage of file descriptors.
func (l *Listener) Accept() (net.Conn, error) {
	for {
		c, err := l.socket.Accept()
		var temporary interface{ Temporary() bool }
		switch {
		case errors.As(err, &temporary) && temporary.Temporary():
			time.Sleep(50 * time.Millisecond)
		case err != nil || l.tls == nil:
			return c, err
		default:
			return tls.Server(c, l.tls), nil
		}
	}
}

// Addr implements net.Listener.
func (l *Listener) Addr() net.Addr { return l.socket.Addr() }

// Close implements net.Listener.
func (l *Listener) Close() error { return l.socket.Close() }

func (l *Listener) serve(ctx context.Context, s *Server) error {
	if l.webSocket {
		return l.serveWebSocket(ctx, s)
	}
	for {
		c, err := l.Accept()
		if err != nil {
			return err
		}
		s.tasks.Go(func() { s.serve(ctx, newConn(s, c, c)) })
	}
}

type socketKey struct{}

func (l *Listener) serveWebSocket(ctx context.Context, s *Server) error {
	var running sync.RWMutex // held for reading by each handler, since Close does not wait for them
	server := &http.Server{
		ReadHeaderTimeout: connlimit.Within, MaxHeaderBytes: 16 << 10, ErrorLog: log.New(io.Discard, "", 0),
		ConnContext: func(base context.Context, c net.Conn) context.Context { return context.WithValue(base, socketKey{}, c) },
		Handler: http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			if !running.TryRLock() {
				return
			}
			defer running.RUnlock()
			// Pages of any origin may connect: they sign in with a token, which no browser adds by itself.
			ws, err := websocket.Accept(w, r, &websocket.AcceptOptions{Subprotocols: []string{"mqtt", "mqttv3.1"}, InsecureSkipVerify: true})
			if err != nil {
				return // Accept has answered
			}
			socket, _ := r.Context().Value(socketKey{}).(net.Conn)
			c := newConn(s, websocket.NetConn(context.WithoutCancel(ctx), ws, websocket.MessageBinary), socket)
			c.browser = r.Header.Get("Origin") != ""
			s.serve(ctx, c)
		}),
	}
	err := server.Serve(l)
	_ = server.Close()
	s.tasks.Go(running.Lock)
	return err
}
