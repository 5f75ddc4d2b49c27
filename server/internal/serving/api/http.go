package api

import (
	"context"
	"errors"
	"log"
	"maps"
	"net"
	"net/http"
	"strings"
	"time"

	"banyan/model"
	"banyan/peering"
	"banyan/pki"
	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"

	"github.com/hashicorp/go-hclog"
)

// Limits of the API listener.
const (
	requestTimeout       = 30 * time.Second // for the header and the body of one request
	headerTimeout        = 10 * time.Second
	idleConnection       = 2 * time.Minute
	streamsPerConnection = 100 // concurrent requests per connection; each waiting one takes about 50 KiB
	shutdownGrace        = 2 * time.Second
	pingIdle             = 15 * time.Second // an HTTP/2 connection is pinged after this much idle time
	pingTimeout          = 10 * time.Second
	writeStallLimit      = 20 * time.Second // a client that reads nothing for this long is disconnected
)

// serveAPI serves the API until ctx ends.
func (a *API) serveAPI(ctx context.Context) error {
	certificate, err := a.apiCertificate(ctx)
	if err != nil {
		return err
	}
	a.Certifier.Store(&certificate)
	parts, partsCtx := controller.NewTasks(ctx)
	requests, stop := context.WithCancelCause(context.WithoutCancel(ctx)) // unlike partsCtx, it ends with a cause
	defer stop(nil)
	server := a.httpServer(requests)
	secure := pki.APIConfig(certificate)
	a.node.AdjustTLS(secure)
	listener := a.node.Doors[config.DoorAPI].SecureOr(a.divertLinks(partsCtx), secure, a.node.Frames)
	parts.Start(partsCtx, "certificate", certificate.Run)
	servers := map[*http.Server]net.Listener{server: listener}
	if plain := a.node.Doors[config.DoorHTTP]; plain != nil {
		servers[a.plainServer(server)] = plain
	}
	if public := a.node.Doors[config.DoorStatus]; public != nil {
		servers[a.statusServer(server)] = public
	}
	for server, listener := range servers {
		parts.Start(partsCtx, "requests", func(context.Context) error {
			if err := server.Serve(listener); !errors.Is(err, http.ErrServerClosed) {
				return err
			}
			return nil
		})
	}
	<-partsCtx.Done()
	stop(errStopping())
	// Streams have ended with their context. Whatever outlasts the grace period is disconnected.
	grace, cancel := context.WithTimeout(context.WithoutCancel(ctx), shutdownGrace)
	defer cancel()
	for server := range servers {
		if server.Shutdown(grace) != nil {
			if err := server.Close(); err != nil {
				a.node.Log.Debug("some connections were not closed cleanly", "error", err)
			}
		}
	}
	<-parts.Ended()
	return parts.Err()
}

// errStopping is the error of requests and streams when the node stops.
func errStopping() error {
	return &model.Error{Kind: model.KindUnavailable, Detail: "the node is stopping", Remedy: "connect again in a while"}
}

func (a *API) httpServer(ctx context.Context) *http.Server {
	protocols := &http.Protocols{}
	protocols.SetHTTP1(true)
	protocols.SetUnencryptedHTTP2(true) // the listener has already terminated TLS
	return &http.Server{
		Handler:   withLargeStack(a.withClient(closeUnauthenticated(holdForDirectory(limitBody(a.metrics.countRequests(a.Routes())))))),
		Protocols: protocols, MaxHeaderBytes: MaxHeaderBytes, ReadHeaderTimeout: headerTimeout, IdleTimeout: idleConnection,
		HTTP2: &http.HTTP2Config{
			MaxConcurrentStreams: streamsPerConnection, SendPingTimeout: pingIdle, PingTimeout: pingTimeout, WriteByteTimeout: writeStallLimit,
			MaxReceiveBufferPerConnection: 1 << 20, MaxReceiveBufferPerStream: 256 << 10,
		},
		BaseContext: func(net.Listener) context.Context { return ctx },
		ConnContext: withConn,
		ErrorLog:    log.New(debugLogWriter{a.node.Log.Named("http")}, "", 0),
	}
}

// Routes returns everything that the listener serves, each route with its access requirement.
func (a *API) Routes() *routes {
	all := NewRoutes(a, maps.Clone(Routes))
	all.handleRPC(a.handler())
	all.handleREST(a.restHandler())
	all.HandleFunc("GET /healthz", a.healthz)
	all.HandleFunc("GET "+peering.TunnelPath, a.serveTunnel)
	a.AddEventRoutes(all)
	for _, m := range a.modules {
		for _, route := range m.Routes {
			all.Table[route.Pattern] = route.Requirement
			all.add(route)
		}
	}
	return all
}

// limitBody limits the size of a request's body, and the time to send it.
func limitBody(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		// Only reflection keeps its request body open. net/http clears the deadline once the body
		// has arrived, so it does not end a long streaming response. A request without a body gets
		// no deadline, because nothing would clear it.
		if !strings.HasPrefix(r.URL.Path, "/grpc.reflection.") && r.Body != http.NoBody {
			if err := http.NewResponseController(w).SetReadDeadline(time.Now().Add(requestTimeout)); err != nil {
				http.Error(w, "the request cannot be read", http.StatusInternalServerError)
				return
			}
		}
		r.Body = http.MaxBytesReader(w, r.Body, bodyLimit(r))
		next.ServeHTTP(w, withResponseController(w, r))
	})
}

// debugLogWriter logs net/http's connection errors at debug level. Most are unauthenticated clients
// that disconnect.
type debugLogWriter struct{ log hclog.Logger }

// Write logs a line.
func (q debugLogWriter) Write(line []byte) (int, error) {
	q.log.Debug("connection", "message", strings.TrimSpace(string(line)))
	return len(line), nil
}

// healthz reports the node's health without detail, since it needs no authentication.
func (a *API) healthz(w http.ResponseWriter, _ *http.Request) {
	w.Header().Set("Content-Type", "text/plain; charset=utf-8")
	if a.Healthy() {
		_, _ = w.Write([]byte("ok\n"))
		return
	}
	w.WriteHeader(http.StatusServiceUnavailable)
	_, _ = w.Write([]byte("not ok\n"))
}

// Healthy reports whether the node can commit.
func (a *API) Healthy() bool {
	select {
	case <-a.node.Health.Failed():
		return false
	default:
		return true
	}
}
