package client

import (
	"cmp"
	"context"
	"maps"
	"net/netip"
	"slices"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/bacnet/wire"
)

const (
	searchRate = 10 // Who-Is broadcasts a second; routers repeat each on every network
	hostPause  = 4 * time.Millisecond
	// neighbourPause is longer, because a packet to an unused address waits three seconds for ARP in the
	// socket's buffer. A few hundred would block the polls of all devices.
	neighbourPause = 20 * time.Millisecond
	// duplicateWait is how long a search for one instance waits for a second device with that instance.
	duplicateWait = 500 * time.Millisecond
	// MaxAnnounced is the number of devices at which a search stops collecting.
	MaxAnnounced = 4096
)

// Announced is a device that has sent I-Am.
type Announced struct {
	Instance uint32
	Address
}

// Search is a Who-Is.
type Search struct {
	Instance uint32       // or wire.AnyInstance
	Hosts    []netip.Addr // empty stands for all subnets of the node
	Port     uint16
	BBMD     netip.AddrPort // optional
	Wait     time.Duration
}

// Find returns the devices that answer, in order. It may return both devices and an error.
func (s *Socket) Find(ctx context.Context, q Search) ([]Announced, error) {
	found, first := map[Announced]bool{}, make(chan struct{})
	stop := s.Watch(q.Instance, func(n *Notice) {
		if n.Service != wire.IAm || n.Device == wire.AnyInstance || len(found) == MaxAnnounced {
			return
		}
		if len(found) == 0 && q.Instance != wire.AnyInstance {
			close(first)
		}
		found[Announced{n.Device, n.From}] = true
	})

	err := s.whoIs(ctx, q)
	select {
	case <-first:
		backoff.Sleep(ctx, min(duplicateWait, q.Wait))
	case <-time.After(q.Wait):
	case <-ctx.Done():
	}
	stop()
	return slices.SortedFunc(maps.Keys(found), Announced.Compare), err
}

// Compare orders devices by IP address and instance.
func (a Announced) Compare(b Announced) int {
	return cmp.Or(a.IP.Compare(b.IP), cmp.Compare(a.Instance, b.Instance), cmp.Compare(a.Network, b.Network), cmp.Compare(a.MAC, b.MAC))
}

func (s *Socket) whoIs(ctx context.Context, q Search) (failure error) {
	request := wire.APDU{Type: wire.UnconfirmedRequest, Service: wire.WhoIs}
	if limit := wire.Unsigned(uint64(q.Instance)); q.Instance != wire.AnyInstance {
		request.Body = wire.Encode(limit.In(0), limit.In(1))
	}
	send := func(function byte, to netip.AddrPort) {
		err := s.send(to, wire.Frame{Function: function, To: wire.Station{Network: wire.AllNetworks}, Payload: request.Encode()})
		failure = cmp.Or(failure, err)
	}
	if err := wait(ctx, s.searches); err != nil {
		return err
	}

	if q.BBMD.IsValid() {
		// It may have restarted since the last registration.
		if failure = s.Register(ctx, q.BBMD, q.Wait, 10*time.Second); failure == nil {
			send(wire.LinkDistribute, q.BBMD)
		}
	}
	for _, subnet := range s.pool.subnets() {
		if s.broadcastsTo(subnet, q) {
			send(wire.LinkBroadcast, netip.AddrPortFrom(broadcastOf(subnet), q.Port))
		}
	}

	// Some routers hear no broadcasts.
	isNeighbour := s.Neighbours()
	for _, host := range q.Hosts {
		send(wire.LinkUnicast, netip.AddrPortFrom(host, q.Port))
		pause := hostPause
		if isNeighbour(host) {
			pause = neighbourPause
		}
		backoff.Sleep(ctx, pause)
		if ctx.Err() != nil {
			return ctx.Err()
		}
	}
	return failure
}

func (s *Socket) broadcastsTo(subnet netip.Prefix, q Search) bool {
	switch own := s.key.Addr(); {
	case subnet.Bits() > 30: // it has no broadcast address
		return false
	case len(q.Hosts) > 0:
		return slices.ContainsFunc(q.Hosts, subnet.Contains)
	case own.IsUnspecified():
		return !subnet.Addr().IsLoopback()
	default:
		return subnet.Contains(own)
	}
}

// Neighbours returns a test for the hosts that share a subnet with the node, other than loopback.
func (s *Socket) Neighbours() func(netip.Addr) bool {
	subnets := s.pool.subnets()
	return func(host netip.Addr) bool {
		return !host.IsLoopback() && slices.ContainsFunc(subnets, func(subnet netip.Prefix) bool { return subnet.Contains(host) })
	}
}
