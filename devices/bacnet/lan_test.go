package bacnet

import (
	"net"
	"net/netip"
	"slices"
	"sync"
	"syscall"
)

// lan is an IPv4 network of /24 subnets in memory, for tests in virtual time.
type lan struct {
	mu    sync.Mutex
	ports map[netip.AddrPort]*port
	lose  func(p packet) bool
}

type packet struct {
	from, to netip.AddrPort
	data     []byte
}

type port struct {
	net.PacketConn
	lan    *lan
	at     netip.AddrPort
	in     chan packet
	closed chan struct{}
}

var nodeIP = netip.MustParseAddr("10.0.0.1")

func (l *lan) listen(at netip.AddrPort) (net.PacketConn, error) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if at.Addr().IsUnspecified() {
		at = netip.AddrPortFrom(nodeIP, at.Port())
	}
	if at.Port() == 0 {
		at = netip.AddrPortFrom(at.Addr(), 50000)
	}
	if l.ports[at] != nil {
		return nil, syscall.EADDRINUSE
	}
	l.ports[at] = &port{lan: l, at: at, in: make(chan packet, 8192), closed: make(chan struct{})}
	return l.ports[at], nil
}

// filter shows a function every packet, and loses those for which it returns true.
func (l *lan) filter(lose func(packet) bool) {
	l.mu.Lock()
	defer l.mu.Unlock()
	l.lose = lose
}

func (l *lan) send(p packet) {
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.lose != nil && l.lose(p) {
		return
	}
	for at, to := range l.ports {
		subnet, _ := at.Addr().Prefix(24)
		broadcast := p.to.Addr().As4()[3] == 255 && at.Port() == p.to.Port() && subnet.Contains(p.from.Addr())
		if (at == p.to || broadcast) && len(to.in) < cap(to.in) {
			to.in <- p
		}
	}
}

func (p *port) WriteTo(data []byte, to net.Addr) (int, error) {
	select {
	case <-p.closed:
		return 0, net.ErrClosed
	default:
		p.lan.send(packet{p.at, to.(*net.UDPAddr).AddrPort(), slices.Clone(data)})
		return len(data), nil
	}
}

func (p *port) ReadFrom(buffer []byte) (int, net.Addr, error) {
	select {
	case got := <-p.in:
		return copy(buffer, got.data), net.UDPAddrFromAddrPort(got.from), nil
	case <-p.closed:
		return 0, nil, net.ErrClosed
	}
}

func (p *port) LocalAddr() net.Addr { return net.UDPAddrFromAddrPort(p.at) }

func (p *port) Close() error {
	p.lan.mu.Lock()
	defer p.lan.mu.Unlock()
	if p.lan.ports[p.at] == p {
		delete(p.lan.ports, p.at)
		close(p.closed)
	}
	return nil
}
