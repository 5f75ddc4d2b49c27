package api

import (
	"context"
	"net"
	"net/http"
	"slices"

	"banyan/internal/net/connlimit"
	"banyan/peering"
	"banyan/server/internal/core/config"
)

// Links takes the connections of other nodes that arrive at the API's address. It authenticates
// them itself, by their certificates alone.
type Links interface {
	AcceptsOnAPI() bool
	// AcceptFromAPI takes over conn, which outer carries.
	AcceptFromAPI(ctx context.Context, conn net.Conn, outer *connlimit.Conn, transport string)
}

// divertLinks hands over each connection whose ClientHello asks for a link.
func (a *API) divertLinks(ctx context.Context) connlimit.Divert {
	isLink := func(protocol string) bool { return slices.Contains(config.LinkProtocols, protocol) }
	return func(conn *connlimit.Conn, protocols []string) bool {
		if !slices.ContainsFunc(protocols, isLink) || !a.node.Links.AcceptsOnAPI() {
			return false
		}
		a.node.Links.AcceptFromAPI(ctx, conn, conn, peering.TransportDirect)
		return true
	}
}

// serveTunnel hands over a link that is tunnelled through a WebSocket, as it must be behind a proxy
// that terminates TLS.
func (a *API) serveTunnel(w http.ResponseWriter, r *http.Request) {
	outer := connOf(r.Context())
	if outer == nil || !a.node.Links.AcceptsOnAPI() {
		a.refusedLinks.Do(func() {
			a.log.Warn("a link at the HTTPS address was refused, since /links:accept_on_api is off", "from", r.RemoteAddr)
		})
		peering.RefuseTunnel(w)
		return
	}
	if conn := peering.AcceptTunnel(w, r, outer); conn != nil {
		a.node.Links.AcceptFromAPI(r.Context(), conn, outer, peering.TransportWebSocket)
	}
}
