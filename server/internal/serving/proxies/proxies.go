// Package proxies finds the client's address behind trusted reverse proxies. It only replaces a
// request's remote address, which the audit log, the lockout, rate limits and tokens then use. It
// takes no identity, host or scheme from a header.
package proxies

import (
	"net/http"
	"net/netip"
	"slices"
	"strings"

	"banyan/server/internal/core/config"
	"banyan/server/internal/core/controller"
)

// Module registers the middleware for a list that config has validated.
func Module(list string) controller.Module {
	m := controller.Module{Name: "proxies"}
	if networks, err := config.ParseProxies(list); err == nil && len(networks) > 0 {
		m.Wrap = trusted(networks).wrap
	}
	return m
}

type trusted []netip.Prefix

func (t trusted) contains(address netip.Addr) bool {
	address = address.Unmap().WithZone("")
	return slices.ContainsFunc(t, func(network netip.Prefix) bool { return network.Contains(address) })
}

func (t trusted) wrap(next http.Handler) http.Handler {
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if client := t.client(r.RemoteAddr, r.Header.Values("X-Forwarded-For")); client != r.RemoteAddr {
			r = r.WithContext(r.Context()) // a copy: handlers must not change their request
			r.RemoteAddr = client
		}
		next.ServeHTTP(w, r)
	})
}

// client returns the first address, from the right, that is not a trusted proxy's. Each proxy appends
// the address of its own peer, so whatever stands further left was written by the client.
func (t trusted) client(peer string, forwarded []string) string {
	hop, err := netip.ParseAddrPort(peer)
	if err != nil || !t.contains(hop.Addr()) {
		return peer
	}
	for _, entry := range slices.Backward(strings.Split(strings.Join(forwarded, ","), ",")) {
		before, ok := parseHop(strings.TrimSpace(entry))
		if !ok {
			break // skipping it would reach entries that no proxy vouches for
		}
		if hop = before; !t.contains(hop.Addr()) {
			break
		}
	}
	return hop.String()
}

// parseHop reads an address, to which some proxies add the port. Without one the port is 0.
func parseHop(entry string) (netip.AddrPort, bool) {
	hop, err := netip.ParseAddrPort(entry)
	if err != nil {
		var address netip.Addr
		address, err = netip.ParseAddr(strings.Trim(entry, "[]"))
		hop = netip.AddrPortFrom(address, 0)
	}
	return netip.AddrPortFrom(hop.Addr().Unmap().WithZone(""), hop.Port()), err == nil
}
