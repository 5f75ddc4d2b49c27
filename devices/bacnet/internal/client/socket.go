package client

import (
	"errors"
	"fmt"
	"net"
	"net/netip"
	"slices"
	"sync"
	"sync/atomic"
	"time"

	"golang.org/x/time/rate"

	"banyan/internal/bacnet/wire"
)

// Address is where a device answers: at IP itself, or at a station behind the router there.
type Address struct {
	IP netip.AddrPort
	wire.Station
}

// String shows it to users.
func (a Address) String() string {
	switch {
	case a.Network == 0:
		return a.IP.String()
	case len(a.MAC) == 1:
		return fmt.Sprintf("%s, network %d, MAC %d", a.IP, a.Network, a.MAC[0])
	}
	return fmt.Sprintf("%s, network %d, MAC %s", a.IP, a.Network, net.HardwareAddr(a.MAC))
}

// Arrival orders the packets of a socket, which different goroutines go on to handle. An answer has the
// Seq from when its request was sent, because a device may notify a change before it sends the answer.
type Arrival struct {
	Seq  uint64
	Time time.Time
}

// Notice is an unsolicited message from a device: an I-Am, or a COV or event notification.
type Notice struct {
	Arrival
	From    Address
	Device  uint32
	Service byte // the unconfirmed variant, even if the request was confirmed
	Body    wire.List

	Confirmed bool
	Invoke    byte
	socket    *Socket
}

// Socket is a UDP port that many devices share. It is safe for concurrent use.
type Socket struct {
	pool      *Pool
	key       netip.AddrPort
	users     int
	conns     []net.PacketConn // the first one sends
	receiving sync.WaitGroup
	searches  *rate.Limiter

	packets   atomic.Uint64
	malformed atomic.Int64

	mu       sync.Mutex // guards the rest
	peers    map[Address]*peer
	queues   map[Address]*queue
	watchers map[uint32][]*func(*Notice)
}

func newSocket(pool *Pool, key netip.AddrPort, conns []net.PacketConn) *Socket {
	s := &Socket{
		pool: pool, key: key, users: 1, conns: conns, searches: rate.NewLimiter(searchRate, searchRate),
		peers: map[Address]*peer{}, queues: map[Address]*queue{}, watchers: map[uint32][]*func(*Notice){},
	}
	for _, conn := range conns {
		s.receiving.Go(func() { s.receive(conn) })
	}
	return s
}

// Local returns the socket's own address.
func (s *Socket) Local() netip.AddrPort { return addrPort(s.conns[0].LocalAddr()) }

// LocalFor returns the address from which the socket sends to a device.
func (s *Socket) LocalFor(device netip.AddrPort) (netip.AddrPort, error) {
	local := s.Local()
	if !local.Addr().IsUnspecified() {
		return local, nil
	}

	route, err := net.DialUDP("udp4", nil, net.UDPAddrFromAddrPort(device)) // sends nothing
	if err != nil {
		return local, err
	}
	defer route.Close()
	return netip.AddrPortFrom(addrPort(route.LocalAddr()).Addr(), local.Port()), nil
}

// Malformed counts the packets that could not be decoded.
func (s *Socket) Malformed() int64 { return s.malformed.Load() }

// Watch passes the notices of a device, or of wire.AnyInstance, to a function that must not block or
// call the socket. COV notifications are already confirmed; events need Confirm.
func (s *Socket) Watch(device uint32, take func(*Notice)) (stop func()) {
	s.mu.Lock()
	defer s.mu.Unlock()
	s.watchers[device] = append(s.watchers[device], &take)

	return func() {
		s.mu.Lock()
		defer s.mu.Unlock()
		s.watchers[device] = slices.DeleteFunc(s.watchers[device], func(w *func(*Notice)) bool { return w == &take })
	}
}

// Confirm answers an event notification.
func (n *Notice) Confirm() {
	if n.Confirmed {
		n.socket.reply(n.From, wire.APDU{Type: wire.SimpleAck, Invoke: n.Invoke, Service: wire.ConfirmedEvent})
	}
}

// Discard counts a notice as malformed.
func (n *Notice) Discard() { n.socket.malformed.Add(1) }

// reply ignores errors, because the device then asks again.
func (s *Socket) reply(to Address, a wire.APDU) { _ = s.sendAPDU(to, a) }

func (s *Socket) sendAPDU(to Address, a wire.APDU) error {
	return s.send(to.IP, wire.Frame{Function: wire.LinkUnicast, To: to.Station, ExpectsReply: a.Type == wire.ConfirmedRequest, Payload: a.Encode()})
}

func (s *Socket) send(to netip.AddrPort, f wire.Frame) error {
	if _, err := s.conns[0].WriteTo(f.Encode(), net.UDPAddrFromAddrPort(to)); err != nil {
		return fmt.Errorf("%w: %w", ErrUnreachable, err)
	}
	return nil
}

func (s *Socket) receive(conn net.PacketConn) {
	buffer := make([]byte, wire.MaxFrame+1)
	for {
		n, from, err := conn.ReadFrom(buffer)
		switch {
		case errors.Is(err, net.ErrClosed):
			return
		case err != nil:
			time.Sleep(10 * time.Millisecond) // an error that persists must not take a whole core
		case s.dispatch(addrPort(from), slices.Clone(buffer[:n])) != nil:
			s.malformed.Add(1)
		}
	}
}

func addrPort(address net.Addr) netip.AddrPort {
	udp, _ := address.(*net.UDPAddr)
	return netip.AddrPortFrom(udp.AddrPort().Addr().Unmap(), udp.AddrPort().Port())
}

// dispatch hands a packet to the request or the watchers that it is for. It fails if the packet is
// malformed.
func (s *Socket) dispatch(sender netip.AddrPort, packet []byte) error {
	arrival := Arrival{s.packets.Add(1), time.Now()}
	f, err := wire.DecodeFrame(packet)
	if err != nil {
		return err
	}
	from := Address{sender, f.From}
	if f.Function == wire.LinkForwarded {
		from.IP = f.Origin
	}

	forRouter := f.To.Network != 0 && f.To.Network != wire.AllNetworks
	switch {
	case f.Function == wire.LinkResult:
		s.deliver(portAt(sender), answer{APDU: wire.APDU{Body: f.Payload}})
		return nil
	case f.Network:
		s.networkMessage(from.IP, f.Payload)
		return nil
	case !f.HasNPDU(), forRouter:
		return nil
	}

	a, err := wire.DecodeAPDU(f.Payload)
	if err != nil {
		return err
	}
	if a.Type == wire.ConfirmedRequest || a.Type == wire.UnconfirmedRequest {
		return s.serve(from, a, arrival)
	}
	s.deliver(from, answer{APDU: a, Arrival: arrival})
	return nil
}

// noticeServices maps the type and service of a request to Notice.Service.
var noticeServices = map[[2]byte]byte{
	{wire.UnconfirmedRequest, wire.IAm}:              wire.IAm,
	{wire.UnconfirmedRequest, wire.UnconfirmedCOV}:   wire.UnconfirmedCOV,
	{wire.UnconfirmedRequest, wire.UnconfirmedEvent}: wire.UnconfirmedEvent,
	{wire.ConfirmedRequest, wire.ConfirmedCOV}:       wire.UnconfirmedCOV,
	{wire.ConfirmedRequest, wire.ConfirmedEvent}:     wire.UnconfirmedEvent,
}

// serve handles a request. It answers only addresses that the node talks to.
func (s *Socket) serve(from Address, a wire.APDU, arrival Arrival) error {
	service, served := noticeServices[[2]byte{a.Type, a.Service}]
	confirmed := a.Type == wire.ConfirmedRequest
	reply := wire.APDU{Type: wire.SimpleAck, Invoke: a.Invoke, Service: a.Service}

	switch {
	case a.Segmented:
		reply = wire.APDU{Type: wire.Abort, Invoke: a.Invoke, Service: byte(wire.ErrNoSegmentation.Code), FromServer: true}
	case !served:
		reply = wire.APDU{Type: wire.Reject, Invoke: a.Invoke, Service: byte(wire.ErrUnknownService.Code)}
	default:
		err := s.announce(&Notice{Arrival: arrival, From: from, Service: service, Confirmed: confirmed, Invoke: a.Invoke, socket: s}, a.Body)
		if err != nil || service == wire.UnconfirmedEvent {
			return err
		}
	}

	if confirmed && s.knows(from) {
		s.reply(from, reply)
	}
	return nil
}

// announce completes a notice, and passes it to its watchers.
func (s *Socket) announce(n *Notice, body []byte) (err error) {
	if n.Body, err = wire.Decode(body); err != nil {
		return err
	}
	sender := n.Body.Field(1)
	if n.Service == wire.IAm {
		sender = n.Body.At(0)
	}
	device, ok := sender.Object()
	if !ok || device.Type() != wire.Device {
		return wire.ErrMalformed
	}
	n.Device = device.Instance()

	s.mu.Lock()
	defer s.mu.Unlock()
	for _, key := range [...]uint32{n.Device, wire.AnyInstance} {
		for _, take := range s.watchers[key] {
			(*take)(n)
		}
	}
	return nil
}
