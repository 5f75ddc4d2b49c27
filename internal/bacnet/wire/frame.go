// Package wire encodes and decodes BACnet/IP (ASHRAE 135): frames, APDUs and tagged values. It owns
// the protocol's numbers and their names. It does not send anything, and has no state.
package wire

import (
	"encoding/binary"
	"errors"
	"fmt"
	"net/netip"
)

// Port is the usual UDP port, 0xBAC0.
const Port = 47808

// Limits of a frame.
const (
	MaxFrame = 2048 // bytes; the standard allows 1,507
	MaxAPDU  = 1476
	MaxMAC   = 18
)

// Functions of the virtual link layer (Annex J.2).
const (
	LinkResult     = 0x00
	LinkForwarded  = 0x04
	LinkRegister   = 0x05
	LinkDistribute = 0x09
	LinkUnicast    = 0x0a
	LinkBroadcast  = 0x0b

	linkType = 0x81
)

// Network layer messages (clause 6.4).
const (
	RejectToNetwork     = 0x03
	WhatIsNetworkNumber = 0x12
	NetworkNumberIs     = 0x13
)

// AllNetworks is the network number of a global broadcast.
const AllNetworks = 0xffff

// Bits of the network layer's control octet (clause 6.2.2).
const (
	controlNetwork     = 0x80
	controlDestination = 0x20
	controlSource      = 0x08
	controlReply       = 0x04
)

// ErrMalformed is in every error of this package's decoders.
var ErrMalformed = errors.New("malformed BACnet data")

func malformed(why string) error { return fmt.Errorf("%w: %s", ErrMalformed, why) }

// Station is an address behind a router. Network 0 is none, and an empty MAC is a broadcast.
type Station struct {
	Network uint16
	MAC     string // raw bytes
}

// Frame is a datagram, down to the network layer.
type Frame struct {
	Function byte
	Origin   netip.AddrPort // the first sender, for LinkForwarded

	From, To     Station
	ExpectsReply bool
	Network      bool // Payload is a network layer message that begins with its type

	// Payload is an APDU, or the parameters of a function that has no network layer.
	Payload []byte
}

// HasNPDU reports whether the frame's function carries a network layer.
func (f *Frame) HasNPDU() bool {
	switch f.Function {
	case LinkForwarded, LinkDistribute, LinkUnicast, LinkBroadcast:
		return true
	}
	return false
}

// DecodeFrame decodes a datagram. Payload shares its memory.
func DecodeFrame(data []byte) (Frame, error) {
	in := cursor{data: data}
	if in.byte() != linkType || len(data) > MaxFrame {
		return Frame{}, malformed("not a BACnet/IP frame")
	}
	f := Frame{Function: in.byte()}
	if int(in.number(2)) != len(data) {
		return f, malformed("wrong frame length")
	}

	if f.Function == LinkForwarded {
		ip, _ := netip.AddrFromSlice(in.take(4))
		f.Origin = netip.AddrPortFrom(ip, uint16(in.number(2)))
	}
	if f.HasNPDU() {
		f.takeNPDU(&in)
	}
	if in.failed {
		return f, malformed("invalid network header")
	}
	f.Payload = in.data
	return f, nil
}

func (f *Frame) takeNPDU(in *cursor) {
	in.require(in.byte() == 1) // the version
	control := in.byte()
	f.Network = control&controlNetwork != 0
	f.ExpectsReply = control&controlReply != 0

	if control&controlDestination != 0 {
		f.To = takeStation(in)
	}
	if control&controlSource != 0 {
		f.From = takeStation(in)
		in.require(f.From.MAC != "" && f.From.Network != AllNetworks)
	}
	if control&controlDestination != 0 {
		in.byte() // the hop count
	}
	in.require(len(in.data) > 0)
}

func takeStation(in *cursor) Station {
	s := Station{Network: uint16(in.number(2))}
	s.MAC = string(in.take(uint64(in.byte())))
	in.require(s.Network != 0 && len(s.MAC) <= MaxMAC)
	return s
}

// Encode returns the datagram.
func (f Frame) Encode() []byte {
	out := append(make([]byte, 0, 32+len(f.Payload)), linkType, f.Function, 0, 0)
	if f.Function == LinkForwarded {
		out = append(out, MACOf(f.Origin)...)
	}

	if f.HasNPDU() {
		routed := f.To.Network != 0
		control := bit(f.Network, controlNetwork) | bit(f.ExpectsReply, controlReply)
		control |= bit(routed, controlDestination) | bit(f.From.Network != 0, controlSource)
		out = f.From.appendTo(f.To.appendTo(append(out, 1, control)))
		if routed {
			out = append(out, 255) // the hop count
		}
	}

	out = append(out, f.Payload...)
	binary.BigEndian.PutUint16(out[2:], uint16(len(out)))
	return out
}

func (s Station) appendTo(out []byte) []byte {
	if s.Network == 0 {
		return out
	}
	out = binary.BigEndian.AppendUint16(out, s.Network)
	return append(append(out, byte(len(s.MAC))), s.MAC...)
}

// MACOf returns the six bytes by which BACnet knows an IPv4 address and port.
func MACOf(at netip.AddrPort) []byte {
	return binary.BigEndian.AppendUint16(at.Addr().Unmap().AsSlice(), at.Port())
}

func bit(set bool, mask byte) byte {
	if set {
		return mask
	}
	return 0
}

// cursor takes bytes from the front of its data. Beyond their end it returns zeros and sets failed,
// so that a decoder checks only once.
type cursor struct {
	data   []byte
	failed bool
}

func (c *cursor) require(holds bool) { c.failed = c.failed || !holds }

func (c *cursor) take(n uint64) []byte {
	if n > uint64(len(c.data)) {
		c.data, c.failed = nil, true
		return nil
	}
	taken := c.data[:n:n]
	c.data = c.data[n:]
	return taken
}

func (c *cursor) byte() byte { return byte(c.number(1)) }

func (c *cursor) number(bytes uint64) uint64 { return bigEndian(c.take(bytes)) }

func bigEndian(data []byte) (n uint64) {
	for _, b := range data {
		n = n<<8 | uint64(b)
	}
	return n
}
