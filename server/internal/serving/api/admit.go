package api

import (
	"context"
	"net"
	"net/http"
	"strconv"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/server/internal/core/auth"
)

type connKey struct{}

// closingKey is the context key for the header of a response that closes its connection unless
// the client authenticates.
type closingKey struct{}

// withConn stores a connection's limiter state in the context of its requests.
func withConn(ctx context.Context, conn net.Conn) context.Context {
	return context.WithValue(ctx, connKey{}, connlimit.ConnOf(conn))
}

func connOf(ctx context.Context) *connlimit.Conn {
	c, _ := ctx.Value(connKey{}).(*connlimit.Conn)
	return c
}

// withClient runs the middleware of modules, which finds the client behind a trusted proxy, and counts
// an unauthenticated connection against that client. Otherwise one client could crowd out all others
// behind the same proxy.
func (a *API) withClient(next http.Handler) http.Handler {
	wrapped := a.withModuleMiddleware(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c := connOf(r.Context()); c != nil && !c.Inside() && r.ProtoMajor == 1 { // HTTP/2 may carry many clients
			c.CountAs(connlimit.SourceOf(r.RemoteAddr))
		}
		next.ServeHTTP(w, r)
	}))

	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if c := connOf(r.Context()); c != nil && connlimit.IsProxied(c.RemoteAddr()) {
			r.Header.Del("X-Forwarded-For") // the client itself may have written it
		}
		wrapped.ServeHTTP(w, r)
	})
}

// admitConnection marks a request's connection as authenticated, after a valid token or password.
func (a *API) admitConnection(ctx context.Context) error {
	if c := connOf(ctx); c != nil && !c.LetIn() {
		limit := a.node.Options.Ceilings.Connections
		return &model.Error{
			Kind: model.KindExhausted, Detail: strconv.Itoa(limit) + " connections are open, which is the limit",
			Remedy: "try again when some have ended, or raise limits: connections in the node's configuration file and restart it",
		}
	}
	if header, closing := ctx.Value(closingKey{}).(http.Header); closing {
		header.Del("Connection")
	}
	return nil
}

// holdForDirectory suspends the time limit of an unauthenticated connection while a login waits for
// an LDAP directory. If little time is left afterwards, the response closes the connection, so that
// the next attempt gets a new one.
func holdForDirectory(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := connOf(r.Context())
		if c == nil || c.Inside() {
			next.ServeHTTP(w, r)
			return
		}

		hold := func() func() {
			release := c.Hold()
			return func() {
				release()
				if c.Left() < connlimit.Within/2 {
					w.Header().Set("Connection", "close")
				}
			}
		}
		next.ServeHTTP(w, r.WithContext(auth.WithHold(r.Context(), hold)))
	})
}

// closeUnauthenticated closes an unauthenticated connection after a response once half of its time is used,
// so that it does not time out in the middle of the next request.
func closeUnauthenticated(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		c := connOf(r.Context())
		unauthenticated := c != nil && !c.Inside()
		largeBody := r.ContentLength < 0 || r.ContentLength > StrangersBody/2
		if unauthenticated && c.Left() < connlimit.Within/2 {
			w.Header().Set("Connection", "close")
		} else if unauthenticated && r.ProtoMajor == 1 && largeBody {
			// Unless the connection ends, net/http reads the body before it sends a refusal, and an unauthenticated
			// client may not send that much: the answer would never come. admitConnection takes the header back.
			w.Header().Set("Connection", "close")
			r = r.WithContext(context.WithValue(r.Context(), closingKey{}, w.Header()))
		}
		next.ServeHTTP(w, r)
	})
}
