package cluster

import (
	"context"
	"crypto/tls"
	"encoding/json"
	"io"
	"log"
	"net"
	"net/http"
	"path/filepath"
	"strings"
	"sync"
	"time"

	"banyan/internal/rest"
	"banyan/model"
	"banyan/pki"
	"banyan/proto"
	"banyan/server/internal/core/config"

	"connectrpc.com/connect"
)

// Limits of a connection that is refused. Its client is not authenticated.
const (
	refuseWithin = 2 * time.Second
	refuseBytes  = 64 << 10
)

// Refuser answers API clients while the cluster has no leader, so that they learn why. It reads no
// stored data and authenticates nobody: every request gets the same 503.
type Refuser struct {
	Options *config.Config

	loading sync.Mutex // lets one goroutine at a time wait for the disk
}

// Refuse is as in failover.GroupConfig.
func (r *Refuser) Refuse(listener string, client net.Conn, reason *model.Error) {
	if listener != config.DoorAPI && listener != config.DoorHTTP {
		return
	}
	ctx, cancel := context.WithTimeout(context.Background(), refuseWithin)
	defer cancel()
	var conn net.Conn = &limitedConn{Conn: client, from: io.LimitReader(client, refuseBytes), closed: cancel}
	if listener == config.DoorAPI {
		conn = tls.Server(conn, &tls.Config{MinVersion: tls.VersionTLS12, SessionTicketsDisabled: true, NextProtos: pki.APIProtocols, GetCertificate: r.certificate})
	}
	server := &http.Server{Handler: refusal{reason}, ReadHeaderTimeout: refuseWithin, ErrorLog: log.New(io.Discard, "", 0)}
	server.SetKeepAlivesEnabled(false)
	_ = server.Serve(&oneConn{conn: conn, addr: client.LocalAddr(), done: ctx.Done()}) // it always ends with net.ErrClosed
}

// certificate returns the administrator's certificate, or this member's copy of the leader's.
func (r *Refuser) certificate(*tls.ClientHelloInfo) (*tls.Certificate, error) {
	r.loading.Lock()
	defer r.loading.Unlock()
	files := r.Options.API
	if files.Certificate == "" {
		files.Certificate = filepath.Join(r.Options.Data, pki.APIFile)
		files.Key = files.Certificate
	}
	pair, err := tls.LoadX509KeyPair(files.Certificate, files.Key)
	return &pair, err
}

// refusal writes an error in the form that the caller's protocol has for errors.
type refusal struct{ reason *model.Error }

// ServeHTTP is as in http.Handler.
func (f refusal) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	const status = http.StatusServiceUnavailable
	w.Header().Set("Retry-After", "5")
	w.Header().Set("Cache-Control", "no-store")
	switch path := r.URL.Path; {
	case strings.HasPrefix(path, "/banyan.") || strings.HasPrefix(path, "/grpc."):
		e := connect.NewError(connect.CodeUnavailable, f.reason)
		if detail, err := connect.NewErrorDetail(proto.FromError(f.reason)); err == nil {
			e.AddDetail(detail)
		}
		_ = connect.NewErrorWriter().Write(w, r, e) // the client may have left
	case strings.HasPrefix(path, "/api/"):
		kind := f.reason.Kind.String()
		w.Header().Set("Content-Type", "application/problem+json")
		w.WriteHeader(status)
		_ = json.NewEncoder(w).Encode(&rest.Problem{
			Type: "urn:banyan:problem:" + kind, Title: http.StatusText(status), Status: status, Kind: rest.KindName(kind), Detail: f.reason.Detail, Remedy: f.reason.Remedy,
		})
	case strings.HasPrefix(path, "/status/"): // the public must not read the reason, which names members
		w.Header().Set("Refresh", "10")
		http.Error(w, http.StatusText(status), status)
	case path == "/healthz":
		http.Error(w, "not ok", status)
	default:
		w.Header().Set("Refresh", "10") // a browser returns to the console by itself
		http.Error(w, f.reason.Error(), status)
	}
}

// limitedConn ends after a number of bytes, and reports when it is closed.
type limitedConn struct {
	net.Conn
	from   io.Reader
	closed func()
}

// Read is as in net.Conn.
func (c *limitedConn) Read(p []byte) (int, error) { return c.from.Read(p) }

// Close is as in net.Conn.
func (c *limitedConn) Close() error {
	defer c.closed()
	return c.Conn.Close()
}

// oneConn is a listener that accepts one connection, and then blocks until done is closed.
type oneConn struct {
	conn net.Conn
	addr net.Addr
	done <-chan struct{}
}

// Accept is as in net.Listener.
func (l *oneConn) Accept() (conn net.Conn, err error) {
	conn, l.conn = l.conn, nil
	if conn != nil {
		return conn, nil
	}
	<-l.done
	return nil, net.ErrClosed
}

// Close is as in net.Listener.
func (*oneConn) Close() error { return nil }

// Addr is as in net.Listener.
func (l *oneConn) Addr() net.Addr { return l.addr }
