// Package client exchanges requests and answers with BACnet devices over shared sockets. It owns
// retries, segments, the load on routed networks, Who-Is, and the size of requests. It does not know
// what objects and properties mean.
package client

import (
	"errors"
	"net"
	"net/netip"
	"sync"
	"syscall"
)

// bufferSize is the size of a socket's buffers. They must hold the I-Am of a few thousand devices that
// answer at once, and the requests to dead devices, which wait for ARP. The kernel may grant less.
const bufferSize = 2 << 20

// Pool holds the open sockets. The zero value is ready.
type Pool struct {
	// Listen and Subnets replace the machine's network, for tests in virtual time.
	Listen  func(netip.AddrPort) (net.PacketConn, error)
	Subnets func() []netip.Prefix

	mu      sync.Mutex // guards sockets, and the users of each
	sockets map[netip.AddrPort]*Socket
}

// Acquire returns the socket at listen or, if that is not valid, the default one for a device. The
// caller must release it.
func (p *Pool) Acquire(listen, device netip.AddrPort) (*Socket, error) {
	if listen.IsValid() {
		return p.acquire(listen)
	}

	anyPort := netip.AddrPortFrom(netip.IPv4Unspecified(), 0)
	switch subnet := p.subnetOf(device.Addr()); {
	case device.Addr().IsLoopback():
		return p.acquire(netip.MustParseAddrPort("127.0.0.1:0"))
	case subnet.IsValid() && subnet.Addr() == device.Addr(): // the device runs on this machine and needs the port, even if it is not running now
		return p.acquire(anyPort)
	}

	s, err := p.acquire(netip.AddrPortFrom(anyPort.Addr(), device.Port()))
	if errors.Is(err, syscall.EADDRINUSE) || errors.Is(err, syscall.EACCES) {
		return p.acquire(anyPort)
	}
	return s, err
}

func (p *Pool) acquire(local netip.AddrPort) (*Socket, error) {
	p.mu.Lock()
	defer p.mu.Unlock()
	if s := p.sockets[local]; s != nil {
		s.users++
		return s, nil
	}

	conn, err := p.listen(local)
	if err != nil {
		return nil, err
	}
	conns := []net.PacketConn{conn}

	// A socket that is bound to one address gets no broadcasts, so a second one is opened for them. If
	// another program has that port, the devices that answer directly still work.
	if subnet := p.subnetOf(local.Addr()); subnet.IsValid() && local.Port() != 0 {
		if broadcasts, err := p.listen(netip.AddrPortFrom(broadcastOf(subnet), local.Port())); err == nil {
			conns = append(conns, broadcasts)
		}
	}

	if p.sockets == nil {
		p.sockets = map[netip.AddrPort]*Socket{}
	}
	p.sockets[local] = newSocket(p, local, conns)
	return p.sockets[local], nil
}

// Retain adds a user, who must release the socket. It returns false if the socket is already closed.
func (s *Socket) Retain() bool {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	if s.users == 0 {
		return false
	}
	s.users++
	return true
}

// Release closes the socket after its last user.
func (s *Socket) Release() {
	s.pool.mu.Lock()
	defer s.pool.mu.Unlock()
	s.users--
	if s.users > 0 {
		return
	}

	delete(s.pool.sockets, s.key)
	for _, conn := range s.conns {
		conn.Close()
	}
	s.receiving.Wait()
}

func (p *Pool) listen(local netip.AddrPort) (net.PacketConn, error) {
	if p.Listen != nil {
		return p.Listen(local)
	}

	conn, err := net.ListenUDP("udp4", net.UDPAddrFromAddrPort(local))
	if err != nil {
		return nil, err
	}
	_ = errors.Join(conn.SetReadBuffer(bufferSize), conn.SetWriteBuffer(bufferSize)) // the defaults work too
	return conn, nil
}

// subnets returns the machine's IPv4 addresses with their prefix lengths.
func (p *Pool) subnets() []netip.Prefix {
	if p.Subnets != nil {
		return p.Subnets()
	}

	var subnets []netip.Prefix
	addresses, _ := net.InterfaceAddrs() // without them, nothing is broadcast
	for _, address := range addresses {
		if subnet, err := netip.ParsePrefix(address.String()); err == nil && subnet.Addr().Is4() {
			subnets = append(subnets, subnet)
		}
	}
	return subnets
}

func (p *Pool) subnetOf(ip netip.Addr) netip.Prefix {
	for _, subnet := range p.subnets() {
		if subnet.Contains(ip) {
			return subnet
		}
	}
	return netip.Prefix{}
}

func broadcastOf(subnet netip.Prefix) netip.Addr {
	ip := subnet.Addr().As4()
	for bit := subnet.Bits(); bit < 32; bit++ {
		ip[bit/8] |= 0x80 >> (bit % 8)
	}
	return netip.AddrFrom4(ip)
}
