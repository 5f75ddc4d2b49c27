// Package simulated is a small BACnet/IP server for tests and the demo. It owns the objects of its
// devices and answers as ASHRAE 135 says. It does not open sockets, model equipment or misbehave:
// callers set the values, and build faults on a Hook. Clause numbers are those of the standard.
package simulated

import (
	"cmp"
	"encoding/binary"
	"net"
	"net/netip"
	"slices"
	"sync"

	"banyan/internal/bacnet/wire"
)

// reasonNoRoute is the reason in a Reject-Message-To-Network for an unknown network (clause 6.4.4).
const reasonNoRoute = 1

// notBBMD has the result codes for functions that only a BBMD performs (Annex J.2.1).
var notBBMD = map[byte]byte{wire.LinkRegister: 0x30, wire.LinkDistribute: 0x60}

// Server is what answers at one IP address: a device, a router to others, or both.
type Server struct {
	Direct *Device
	Routed map[wire.Station]*Device

	// Broadcast receives I-Am. If it is zero, I-Am goes to the sender of Who-Is.
	Broadcast netip.AddrPort

	// Network is the number of the IP network; default 1. The recipient list of a routed device must
	// name it, because network 0 is the device's own.
	Network uint16
}

// port is the state of a Server while it serves one connection.
type port struct {
	Server
	conn   net.PacketConn
	closed chan struct{}
	tasks  sync.WaitGroup
}

// Serve answers on conn, whose addresses are *net.UDPAddr, and returns once conn is closed and all
// hooks have returned. The devices keep their state, and can be served again.
func (s Server) Serve(conn net.PacketConn) {
	s.Network = cmp.Or(s.Network, 1)
	p := &port{Server: s, conn: conn, closed: make(chan struct{})}
	defer p.tasks.Wait()
	defer close(p.closed)

	var links []*link
	if s.Direct != nil {
		links = append(links, p.attach(s.Direct, wire.Station{}))
	}
	for station, device := range s.Routed {
		links = append(links, p.attach(device, station))
	}

	buffer := make([]byte, wire.MaxFrame)
	for {
		n, sender, err := conn.ReadFrom(buffer)
		if err != nil {
			return
		}

		frame, err := wire.DecodeFrame(slices.Clone(buffer[:n]))
		if udp, ok := sender.(*net.UDPAddr); ok && err == nil {
			from := cmp.Or(frame.Origin, udp.AddrPort())
			p.route(frame, netip.AddrPortFrom(from.Addr().Unmap(), from.Port()), links)
		}
	}
}

func (p *port) route(frame wire.Frame, from netip.AddrPort, links []*link) {
	isRouter := len(p.Routed) > 0
	switch {
	case notBBMD[frame.Function] != 0:
		p.send(from, wire.Frame{Function: wire.LinkResult, Payload: []byte{0, notBBMD[frame.Function]}})

	case !frame.HasNPDU():

	case isRouter && !p.reaches(frame.To.Network):
		reject := binary.BigEndian.AppendUint16([]byte{wire.RejectToNetwork, reasonNoRoute}, frame.To.Network)
		p.send(from, wire.Frame{Function: wire.LinkUnicast, Network: true, Payload: reject})

	case frame.Network:
		if isRouter && frame.Payload[0] == wire.WhatIsNetworkNumber {
			const configured = 1
			number := binary.BigEndian.AppendUint16([]byte{wire.NetworkNumberIs}, p.Network)
			p.broadcast(from, wire.Frame{Network: true, Payload: append(number, configured)})
		}

	default:
		apdu, err := wire.DecodeAPDU(frame.Payload)
		for _, l := range links {
			if err == nil && l.hears(frame.To) {
				p.tasks.Go(func() { l.receive(apdu, from) })
			}
		}
	}
}

func (p *port) reaches(network uint16) bool {
	for station := range p.Routed {
		if station.Network == network {
			return true
		}
	}
	return network == 0 || network == wire.AllNetworks
}

func (p *port) broadcast(asker netip.AddrPort, frame wire.Frame) {
	frame.Function = wire.LinkUnicast
	if p.Broadcast.IsValid() {
		frame.Function = wire.LinkBroadcast
	}
	p.send(cmp.Or(p.Broadcast, asker), frame)
}

func (p *port) send(to netip.AddrPort, frame wire.Frame) {
	_, _ = p.conn.WriteTo(frame.Encode(), net.UDPAddrFromAddrPort(to)) // the same as a lost packet
}
