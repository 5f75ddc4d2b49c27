package flows

import "encoding/binary"

// The first protocol of a sampled packet (sFlow's header_protocol).
const (
	headerEthernet = 1
	headerIPv4     = 11
	headerIPv6     = 12
)

// Types of Ethernet frames.
const (
	etherIPv4 = 0x0800
	etherIPv6 = 0x86dd
	etherMPLS = 0x8847
	etherVLAN = 0x8100
	etherQinQ = 0x88a8
)

const (
	protocolICMP   = 1
	protocolTCP    = 6
	protocolUDP    = 17
	protocolICMPv6 = 58
	protocolDCCP   = 33
	protocolSCTP   = 132
)

// maxNested limits the VLAN tags, MPLS labels and extension headers that are skipped.
const maxNested = 8

// setFrame reads addresses, protocol and ports from a sampled packet header, which may be truncated.
func (f *flow) setFrame(headerProtocol uint32, b []byte) {
	switch headerProtocol {
	case headerEthernet:
		f.setEthernet(b)
	case headerIPv4:
		f.setIPv4(b)
	case headerIPv6:
		f.setIPv6(b)
	}
}

func (f *flow) setEthernet(b []byte) {
	if len(b) < 14 {
		return
	}
	kind, b := binary.BigEndian.Uint16(b[12:]), b[14:]
	for range maxNested {
		if kind != etherVLAN && kind != etherQinQ || len(b) < 4 {
			break
		}
		kind, b = binary.BigEndian.Uint16(b[2:]), b[4:]
	}
	if kind == etherMPLS {
		kind, b = skipMPLSLabels(b)
	}
	switch kind {
	case etherIPv4:
		f.setIPv4(b)
	case etherIPv6:
		f.setIPv6(b)
	}
}

// skipMPLSLabels skips MPLS labels. They do not give the payload's type, so it is inferred from the IP
// version.
func skipMPLSLabels(b []byte) (kind uint16, rest []byte) {
	for range maxNested {
		if len(b) < 5 {
			break
		}
		last := b[2]&1 != 0
		b = b[4:]
		if !last {
			continue
		}
		switch b[0] >> 4 {
		case 4:
			return etherIPv4, b
		case 6:
			return etherIPv6, b
		}
		break
	}
	return 0, nil
}

func (f *flow) setIPv4(b []byte) {
	if len(b) < 20 || b[0]>>4 != 4 {
		return
	}
	f.setIP(b[12:16], b[16:20], b[9])
	length := 4 * int(b[0]&15)
	if fragment := binary.BigEndian.Uint16(b[6:]) & 0x1fff; fragment == 0 && length >= 20 && length < len(b) {
		f.setTransport(b[9], b[length:])
	}
}

func (f *flow) setIPv6(b []byte) {
	if len(b) < 40 || b[0]>>4 != 6 {
		return
	}
	next, rest := b[6], b[40:]
	firstFragment := true
	for range maxNested {
		length := 0
		switch next {
		case 0, 43, 60: // hop-by-hop options, routing, destination options
			if len(rest) >= 2 {
				length = 8 * (1 + int(rest[1]))
			}
		case 44: // fragment
			length = 8
			if len(rest) >= 4 {
				firstFragment = binary.BigEndian.Uint16(rest[2:])&^7 == 0
			}
		case 51: // authentication
			if len(rest) >= 2 {
				length = 4 * (2 + int(rest[1]))
			}
		}
		if length == 0 || len(rest) < length {
			break
		}
		next, rest = rest[0], rest[length:]
	}
	f.setIP(b[8:24], b[24:40], next)
	if firstFragment {
		f.setTransport(next, rest)
	}
}

func (f *flow) setIP(source, destination []byte, protocol uint8) {
	switch len(source) {
	case 4:
		f.source = mapped([4]byte(source))
		f.destination = mapped([4]byte(destination))
	case 16:
		f.source, f.destination = [16]byte(source), [16]byte(destination)
	}
	f.protocol = uint16(protocol)
	f.has |= partSource | partDestination | partProtocol
}

// setTransport reads the ports. For ICMP, type and code take the place of the destination port, as in NetFlow.
func (f *flow) setTransport(protocol uint8, b []byte) {
	if len(b) < 4 {
		return
	}
	switch protocol {
	case protocolTCP, protocolUDP, protocolSCTP, protocolDCCP:
		f.setPorts(binary.BigEndian.Uint16(b), binary.BigEndian.Uint16(b[2:]))
	case protocolICMP, protocolICMPv6:
		f.setPorts(0, binary.BigEndian.Uint16(b))
	}
}

func (f *flow) setPorts(source, destination uint16) {
	f.sourcePort, f.destinationPort = source, destination
	f.has |= partSourcePort | partDestinationPort
}
