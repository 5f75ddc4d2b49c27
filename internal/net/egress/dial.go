package egress

import (
	"context"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"syscall"

	"banyan/model"
)

type listKey struct{}

// With returns a context in which connections reach only the addresses of a list.
func With(ctx context.Context, l *List) context.Context {
	if l == nil {
		return ctx
	}
	return context.WithValue(ctx, listKey{}, l)
}

func listOf(ctx context.Context) *List {
	l, _ := ctx.Value(listKey{}).(*List)
	return l
}

// Check refuses a resolved address, written IP:PORT, that the context's list does not allow.
func Check(ctx context.Context, address string) error {
	l := listOf(ctx)
	if l == nil {
		return nil
	}
	if to, err := netip.ParseAddrPort(address); err == nil && l.Allows(to) {
		return nil
	}
	if l.otherHosts {
		return model.Errorf(model.KindDenied, "the node's own host, its cluster and link-local addresses are closed to what was created over a link")
	}
	return model.Errorf(model.KindDenied, "the address is not on the tenant's allow-list")
}

// Dial is net.Dialer.DialContext for the addresses that the context allows. Each address of a name
// is checked before anything is sent to it.
func Dial(ctx context.Context, network, address string) (net.Conn, error) {
	dialer := net.Dialer{Control: func(_, resolved string, _ syscall.RawConn) error { return Check(ctx, resolved) }}
	return dialer.DialContext(ctx, network, address)
}

// ProxyFromEnvironment is http.ProxyFromEnvironment, except that restricted requests go directly:
// the node's proxy would connect to any address for them.
func ProxyFromEnvironment(r *http.Request) (*url.URL, error) {
	if listOf(r.Context()) != nil {
		return nil, nil //nolint:nilnil // no proxy
	}
	return http.ProxyFromEnvironment(r)
}
