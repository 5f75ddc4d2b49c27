package snmptrap

import (
	"math"
	"strconv"
)

// BER tags of SNMP (RFC 3416, section 3; RFC 1157, section 4).
const (
	tagInteger     = 0x02
	tagOctets      = 0x04
	tagNull        = 0x05
	tagOID         = 0x06
	tagSequence    = 0x30
	tagAddress     = 0x40
	tagCounter32   = 0x41
	tagGauge32     = 0x42
	tagTicks       = 0x43
	tagOpaque      = 0x44
	tagCounter64   = 0x46
	tagUnsigned32  = 0x47
	tagNoObject    = 0x80
	tagNoInstance  = 0x81
	tagEndOfView   = 0x82
	tagGet         = 0xa0
	tagResponse    = 0xa2
	tagTrapV1      = 0xa4
	tagInform      = 0xa6
	tagTrapV2      = 0xa7
	tagReport      = 0xa8
	maxArcs        = 128  // maximum arcs in an object identifier: RFC 2578, section 3.5
	moreOctets     = 0x80 // the high bit: in an arc, more octets follow; in a length, the long form
	octetsOfLength = 4    // maximum octets of a long-form length
)

// next splits the first BER element off b, and returns its tag, its content and the rest. ok is
// false if the element is incomplete.
func next(b []byte) (tag byte, content, rest []byte, ok bool) {
	if len(b) < 2 {
		return 0, nil, nil, false
	}
	length, at := uint64(b[1]), 2
	if length >= moreOctets {
		octets := int(length &^ moreOctets)
		if octets == 0 || octets > octetsOfLength || len(b) < at+octets {
			return 0, nil, nil, false
		}
		length = 0
		for _, o := range b[at : at+octets] {
			length = length<<8 | uint64(o)
		}
		at += octets
	}
	if length > uint64(len(b)-at) {
		return 0, nil, nil, false
	}
	end := at + int(length)
	return b[0], b[at:end], b[end:], true
}

// nextOf is like next, but requires a given tag.
func nextOf(tag byte, b []byte) (content, rest []byte, ok bool) {
	got, content, rest, ok := next(b)
	return content, rest, ok && got == tag
}

// nextInteger is nextOf for a signed number.
func nextInteger(b []byte) (n int64, rest []byte, ok bool) {
	content, rest, ok := nextOf(tagInteger, b)
	if !ok {
		return 0, nil, false
	}
	n, ok = signed(content)
	return n, rest, ok
}

// signed decodes a two's complement integer.
func signed(b []byte) (int64, bool) {
	if len(b) == 0 || len(b) > 8 {
		return 0, false
	}
	n := int64(int8(b[0]))
	for _, o := range b[1:] {
		n = n<<8 | int64(o)
	}
	return n, true
}

// unsigned decodes an unsigned integer. Some agents omit the leading zero that a set high bit
// requires.
func unsigned(b []byte) (uint64, bool) {
	if len(b) == 9 && b[0] == 0 {
		b = b[1:]
	}
	if len(b) == 0 || len(b) > 8 {
		return 0, false
	}
	var n uint64
	for _, o := range b {
		n = n<<8 | uint64(o)
	}
	return n, true
}

// arc decodes the first arc of an encoded OID.
func arc(b []byte) (n uint64, rest []byte, ok bool) {
	for i, o := range b {
		n = n<<7 | uint64(o&^moreOctets)
		if n > math.MaxUint32 {
			return 0, nil, false
		}
		if o&moreOctets == 0 {
			return n, b[i+1:], true
		}
	}
	return 0, nil, false
}

// appendOID appends an encoded OID in dotted form. ok is false if it is malformed.
func appendOID(to, b []byte) (text []byte, ok bool) {
	if len(b) == 0 {
		return append(to, "0.0"...), true // agents send this for "no OID"
	}
	first, rest, ok := arc(b)
	if !ok {
		return to, false
	}
	top := min(first/40, 2)
	to = strconv.AppendUint(append(strconv.AppendUint(to, top, 10), '.'), first-40*top, 10)
	for arcs := 2; len(rest) > 0; arcs++ {
		var n uint64
		if n, rest, ok = arc(rest); !ok || arcs == maxArcs {
			return to, false
		}
		to = strconv.AppendUint(append(to, '.'), n, 10)
	}
	return to, true
}

// appendArc appends one arc in base-128 encoding.
func appendArc(to []byte, n uint32) []byte {
	for shift := 28; shift > 0; shift -= 7 {
		if n>>shift > 0 {
			to = append(to, byte(n>>shift)|moreOctets)
		}
	}
	return append(to, byte(n)&^moreOctets)
}

// encodeOID encodes an OID of at least two arcs, without tag and length.
func encodeOID(arcs []uint32) []byte {
	b := appendArc(make([]byte, 0, len(arcs)+4), arcs[0]*40+arcs[1])
	for _, n := range arcs[2:] {
		b = appendArc(b, n)
	}
	return b
}

// element encodes a BER element whose content is the concatenation of parts.
func element(tag byte, parts ...[]byte) []byte {
	length := 0
	for _, p := range parts {
		length += len(p)
	}
	b := make([]byte, 0, length+6)
	b = append(b, tag)
	switch {
	case length < moreOctets:
		b = append(b, byte(length))
	case length <= math.MaxUint8:
		b = append(b, moreOctets|1, byte(length))
	case length <= math.MaxUint16:
		b = append(b, moreOctets|2, byte(length>>8), byte(length))
	default:
		b = append(b, moreOctets|3, byte(length>>16), byte(length>>8), byte(length))
	}
	for _, p := range parts {
		b = append(b, p...)
	}
	return b
}

// number encodes a 32-bit unsigned integer with a tag, in as few octets as possible.
func number(tag byte, n uint32) []byte {
	octets := [5]byte{0, byte(n >> 24), byte(n >> 16), byte(n >> 8), byte(n)}
	from := 0
	for from < 4 && octets[from] == 0 && octets[from+1]&0x80 == 0 {
		from++
	}
	return element(tag, octets[from:])
}
