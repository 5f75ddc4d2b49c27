package api

import (
	"net/http"
	"net/netip"
	"net/url"
	"slices"
	"strings"

	"banyan/server/internal/core/controller"
)

// plainServer serves the same as the TLS server on the plain-HTTP listener, behind a Host check.
func (a *API) plainServer(secure *http.Server) *http.Server {
	return &http.Server{
		Handler: a.checkHost(secure.Handler), Protocols: secure.Protocols, HTTP2: secure.HTTP2,
		MaxHeaderBytes: secure.MaxHeaderBytes, ReadHeaderTimeout: secure.ReadHeaderTimeout, IdleTimeout: secure.IdleTimeout,
		BaseContext: secure.BaseContext, ConnContext: secure.ConnContext, ErrorLog: secure.ErrorLog,
	}
}

// statusServer serves the status pages and nothing else. A connection carries one request: it never
// authenticates, so a proxy that kept it open would run into the listener's limits of bytes and time.
func (a *API) statusServer(secure *http.Server) *http.Server {
	server := &http.Server{
		Handler: a.withClient(a.StatusPages), DisableGeneralOptionsHandler: true,
		MaxHeaderBytes: secure.MaxHeaderBytes, ReadHeaderTimeout: secure.ReadHeaderTimeout,
		BaseContext: secure.BaseContext, ConnContext: secure.ConnContext, ErrorLog: secure.ErrorLog,
	}
	server.SetKeepAlivesEnabled(false)
	return server
}

// checkHost stops DNS rebinding: without TLS, a web page whose name is made to resolve to 127.0.0.1
// would count as the same origin as this listener. Its requests still carry its own name.
func (a *API) checkHost(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if !a.knownHost(r.Host) {
			const text = "this node does not answer to that host name; use 127.0.0.1, or add the name to /system:api_hosts"
			http.Error(w, text, http.StatusMisdirectedRequest)
			return
		}
		next.ServeHTTP(w, r)
	})
}

func (a *API) knownHost(header string) bool {
	host := (&url.URL{Host: header}).Hostname()
	if ip, err := netip.ParseAddr(host); err == nil && ip.IsLoopback() || strings.EqualFold(host, "localhost") {
		return true
	}
	return slices.ContainsFunc(controller.APIHosts(a.node.Tree), func(known string) bool { return strings.EqualFold(known, host) })
}
