package peering

import (
	"context"
	"errors"
	"net"
	"net/netip"
	"slices"
	"strings"
	"time"

	"banyan/internal/net/connlimit"
	"banyan/model"
	"banyan/pki"
)

// Destination is where to connect, and through which proxy.
type Destination struct {
	Addresses []string // host:port, the preferred one first
	Proxy     Proxy

	// Skip lists the endpoints already tried. Dial returns ErrAllTried if no other endpoint is
	// left, or if the others all fail and belong to addresses that are listed here.
	Skip []Endpoint
	// IP, if valid, is dialled instead of resolving the address or the proxy's name.
	IP netip.AddrPort
	// SmallSegments lowers the TCP segment size, for networks that drop large packets.
	SmallSegments bool
	// Stalled, if not nil, is called with what a slow Dial is still waiting for.
	Stalled func(error)
}

// Endpoint is one IP address of a destination address, or of its proxy if there is one.
type Endpoint struct {
	Address string
	IP      netip.AddrPort
}

// ErrAllTried is returned by Dial when no untried endpoint is left; see Destination.Skip.
var ErrAllTried = errors.New("all addresses have been tried")

// Proxy is the proxy of a link.
type Proxy struct {
	URL            string // http(s)://HOST:PORT; "none" for direct; empty to use the environment
	User, Password string // if the proxy requires them
}

// Dialled is a connection that is not yet authenticated.
type Dialled struct {
	Conn    net.Conn
	Address string // the destination address that answered
	Route   string // for display; never contains a password
	// IP is what was connected to. If a Dialer leaves it zero, each address counts as one endpoint.
	IP netip.AddrPort
}

// Dialer opens connections and applies its own timeouts. Its error is of kind unavailable, and
// gives the cause for each address.
type Dialer interface {
	Dial(ctx context.Context, to Destination) (Dialled, error)
}

// DialEach adapts a function that connects to one address into a Dialer. It tries the addresses in
// order and uses no proxy. In-memory networks use it.
type DialEach func(ctx context.Context, address string) (net.Conn, error)

var _ Dialer = DialEach(nil)

// Dial connects to the first of the addresses that answers.
func (d DialEach) Dial(ctx context.Context, to Destination) (Dialled, error) {
	var problems []string
	for _, address := range to.Addresses {
		attemptCtx, cancel := context.WithTimeout(ctx, dialTimeout)
		conn, err := d(attemptCtx, address)
		cancel()
		if err == nil {
			return Dialled{Conn: conn, Address: address, Route: address}, nil
		}
		problems = append(problems, "dialling "+address+": "+err.Error())
	}
	return Dialled{}, &model.Error{Kind: model.KindUnavailable, Detail: strings.Join(problems, "; ")}
}

// connectTo connects to the first address where the expected peer authenticates, using the first
// connection method that works.
func (h *Hub) connectTo(ctx context.Context, plan dialPlan, config pki.Config) (*peerConn, error) {
	config.Admit = func(pki.Peer) error { return nil }
	var authenticated *peerConn
	s := dialSearch{hub: h, dialPlan: plan, config: config}
	s.handshake = func(ctx context.Context, conn net.Conn, config pki.Config) (pki.Peer, error) {
		secured, who, err := pki.Connect(ctx, connlimit.Gather(conn), config)
		if err != nil {
			return who, err
		}
		if err := h.pinRotatedRoot(ctx, who); err != nil {
			_ = secured.Close()
			return who, err
		}
		authenticated = h.newPeerConn(secured, who)
		return who, nil
	}

	found, err := s.run(ctx)
	if err != nil {
		return nil, err
	}
	h.ways.remember(found.Address, found.way, h.now())
	authenticated.peer.Address = plan.configured(found.Address, found.way)
	authenticated.route = found.Route + found.way.path
	authenticated.transport = found.way.transport()
	return authenticated, nil
}

// addresses returns the addresses of a link in the order in which they are to be dialled.
func (l *link) addresses() []string {
	l.mu.Lock()
	defer l.mu.Unlock()
	all := l.allAddresses()
	first := l.firstAddress % max(1, len(all))
	return slices.Concat(all[first:], all[:first])
}

// noteAddress is called when a connection has ended. If it did not last, as when either end refuses
// the other after the handshake, the next attempt starts at the next address.
func (l *link) noteAddress(address string, lasted time.Duration) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.firstAddress = 0
	if l.cfg.Dials && lasted < steadyTime {
		l.firstAddress = slices.Index(l.allAddresses(), address) + 1
	}
}
