package dialing

import (
	"context"
	"crypto/x509"
	"errors"
	"net"
	"net/http"
	"net/netip"
	"net/url"
	"time"

	"banyan/model"
	"banyan/peering"
)

// Config of a Dialer. Each field has a default.
type Config struct {
	// Resolve looks up a name in one address family ("ip4" or "ip6"). It is called on every dial,
	// so DNS changes take effect. The default is the system resolver.
	Resolve func(ctx context.Context, family, host string) ([]netip.Addr, error)
	// Connect opens a connection to one address; by default TCP.
	Connect func(ctx context.Context, to netip.AddrPort) (net.Conn, error)
	// Environment returns the environment's proxy for a request. The default uses HTTPS_PROXY and
	// NO_PROXY.
	Environment func(*http.Request) (*url.URL, error)
	// Roots are the CAs trusted for HTTPS proxies; by default the system's.
	Roots *x509.CertPool
	// Stagger is the head start of each attempt before the next address is tried in parallel,
	// default 250 ms (RFC 8305). Each unresponsive address costs this long. A shorter value makes
	// duplicate connections to distant peers.
	Stagger time.Duration
	// Within is an overall timeout, including any proxy. By default there is none, and each stage has
	// its own.
	Within time.Duration
}

// How long each stage of a connection may take. A resolver waits 5 s for each name server that is
// down, and TCP needs about 15 s to get past four lost packets. Waiting longer would delay a link's
// return after an outage, since TCP retries ever more rarely.
const (
	resolveTimeout = 30 * time.Second
	connectTimeout = 20 * time.Second
	proxyTimeout   = 30 * time.Second
	// timeoutAfterRefusal is how long to wait for other addresses once one has refused. That machine
	// is reachable, so a node that restarts there should be dialled again soon.
	timeoutAfterRefusal = 5 * time.Second
	// stalledAfter is when a link shows which stage it is waiting for.
	stalledAfter = 3 * time.Second
)

// Dialer opens connections.
type Dialer struct{ cfg Config }

var _ peering.Dialer = (*Dialer)(nil)

// New makes a Dialer.
func New(cfg Config) *Dialer {
	if cfg.Resolve == nil {
		cfg.Resolve = net.DefaultResolver.LookupNetIP
	}
	if cfg.Environment == nil {
		cfg.Environment = http.ProxyFromEnvironment
	}
	if cfg.Stagger == 0 {
		cfg.Stagger = 250 * time.Millisecond
	}
	return &Dialer{cfg}
}

// Dial connects to the first address that answers. It starts the next attempt when one fails or has
// not answered within Stagger. Addresses are tried in order, alternating between a name's IPv6 and
// IPv4 addresses. The error gives the cause for each address.
func (d *Dialer) Dial(ctx context.Context, to peering.Destination) (peering.Dialled, error) {
	ctx, cancel := d.limited(ctx)
	defer cancel()
	r := &race{dialer: d, to: to, outcomes: make(chan outcome), resolved: make(chan resolution)}
	for _, address := range to.Addresses {
		c := &candidate{address: address}
		var err error
		if c.proxy, err = d.proxyOf(address, to.Proxy); err != nil {
			r.failed.add(address, err)
			continue
		}
		r.candidates = append(r.candidates, c)
	}
	if len(to.Addresses) == 0 {
		return peering.Dialled{}, model.Errorf(model.KindInvalid, "there is no address to dial")
	}
	return r.run(ctx)
}

// limited applies Config.Within.
func (d *Dialer) limited(ctx context.Context) (context.Context, context.CancelFunc) {
	if d.cfg.Within == 0 {
		return context.WithCancel(ctx)
	}
	return context.WithTimeout(ctx, d.cfg.Within)
}

func (d *Dialer) resolve(ctx context.Context, family, host string) ([]netip.Addr, error) {
	ctx, cancel := context.WithTimeout(ctx, resolveTimeout)
	defer cancel()
	ips, err := d.cfg.Resolve(ctx, family, host)
	if name := (*net.DNSError)(nil); err != nil && !errors.As(err, &name) {
		err = &net.DNSError{Name: host, Err: err.Error(), IsTimeout: isTimeout(err)}
	}
	return ips, err
}

func (d *Dialer) connect(ctx context.Context, to netip.AddrPort, small bool) (net.Conn, error) {
	ctx, cancel := context.WithTimeout(ctx, connectTimeout)
	defer cancel()
	if d.cfg.Connect != nil {
		return d.cfg.Connect(ctx, to)
	}
	return connectTCP(ctx, to, small)
}

// attempt opens one connection.
func (d *Dialer) attempt(ctx context.Context, c *candidate, to netip.AddrPort, small bool) (peering.Dialled, error) {
	conn, err := d.connect(ctx, to, small)
	if err != nil {
		return peering.Dialled{}, connectError(c.proxy, to, err)
	}
	if c.proxy == nil {
		return peering.Dialled{Conn: conn, Address: c.address, IP: to, Route: to.String()}, nil
	}

	conn, err = d.openTunnel(ctx, conn, c.proxy, c.address)
	mayLoseLarge := c.proxy.secured && !small && ctx.Err() == nil // its TLS handshake has large packets
	if mayLoseLarge && errors.Is(err, errProxySilent) {
		return d.attempt(ctx, c, to, true)
	}
	if err != nil {
		return peering.Dialled{}, err
	}
	return peering.Dialled{Conn: conn, Address: c.address, IP: to, Route: c.address + " through " + c.proxy.String()}, nil
}
