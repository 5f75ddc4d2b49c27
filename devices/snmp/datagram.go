package snmp

import "bytes"

// BER tags (RFC 3416, section 3).
const (
	tagInteger   = 0x02
	tagOctets    = 0x04
	tagOID       = 0x06
	tagSequence  = 0x30
	tagAddress   = 0x40
	tagCounter32 = 0x41
	tagGauge32   = 0x42
	tagTicks     = 0x43
	tagOpaque    = 0x44
	tagCounter64 = 0x46
	tagUinteger  = 0x47
	tagResponse  = 0xa2

	tagUndecodable = 0x5e // not an SNMP type, so gosnmp passes it on as unknown
)

// element splits the first BER element off b. The results share b's memory.
func element(b []byte) (tag byte, content, rest []byte, ok bool) {
	if len(b) < 2 {
		return 0, nil, nil, false
	}
	length, at := int(b[1]), 2
	if length >= 0x80 {
		at += length - 0x80
		if at == 2 || at > min(len(b), 6) {
			return 0, nil, nil, false
		}
		length = 0
		for _, octet := range b[2:at] {
			length = min(length, 1<<20)<<8 | int(octet)
		}
	}
	if length > len(b)-at {
		return 0, nil, nil, false
	}
	return b[0], b[at : at+length], b[at+length:], true
}

// envelope holds the fields that match a response to its request.
type envelope struct {
	community []byte // SNMP v1 and v2c only
	id        []byte // request-id, or msgID in version 3, without leading zeros
	varbinds  []byte // variable bindings of a v1 or v2c response
	length    int    // length of the message, without any trailing bytes
}

// openEnvelope reads the outer layers of a message; the id is nil if that fails.
func openEnvelope(datagram []byte) (e envelope) {
	e.length = len(datagram)
	tag, message, trailing, ok := element(datagram)
	if !ok || tag != tagSequence {
		return e
	}
	e.length -= len(trailing)
	_, _, message, _ = element(message) // version
	tag, second, message, _ := element(message)
	fields := second // msgGlobalData of version 3
	if tag == tagOctets {
		e.community = second
		tag, fields, _, _ = element(message)
	}
	_, id, fields, ok := element(fields)
	if !ok {
		return e
	}
	for e.id = id; len(e.id) > 1 && e.id[0] == 0; {
		e.id = e.id[1:]
	}
	if tag == tagResponse {
		_, _, fields, _ = element(fields) // error-status
		_, _, fields, _ = element(fields) // error-index
		_, e.varbinds, _, _ = element(fields)
	}
	return e
}

// isolateBadValues retags, in place, each value for which gosnmp would reject the whole message or
// invent a zero. Version 3 messages are signed and cannot be edited; walk.go isolates their values.
func isolateBadValues(varbinds []byte) {
	for {
		_, varbind, rest, ok := element(varbinds)
		if !ok {
			return
		}
		varbinds = rest
		_, _, value, ok := element(varbind)
		if !ok || len(value) < 2 {
			continue
		}
		switch tag, content, extra, ok := element(value); {
		case ok && len(extra) == 0:
			if !decodable(tag, content) {
				value[0] = tagUndecodable
			}
		case value[0] == tagOctets && int(value[1]) == len(value)-1:
			// One byte too long, as MikroTik sends it; gosnmp reads that.
		case len(value)-2 < 0x80:
			value[0], value[1] = tagUndecodable, byte(len(value)-2)
		}
	}
}

// decodable reports whether the content is valid for its tag, so that gosnmp decodes it correctly.
func decodable(tag byte, content []byte) bool {
	n := len(content)
	switch tag {
	case tagInteger, tagUinteger:
		return n > 0 && n <= 8
	case tagCounter32, tagGauge32, tagTicks, tagCounter64:
		zeroPadded := n == 9 && content[0] == 0
		return n > 0 && n <= 8 || zeroPadded
	case tagAddress:
		return n == 4 || n == 16
	case tagOID:
		return validOID(content)
	case tagOpaque:
		switch {
		case bytes.HasPrefix(content, []byte{0x9f, 0x78}): // a float
			return n == 7 && content[2] == 4
		case bytes.HasPrefix(content, []byte{0x9f, 0x79}): // a double
			return n == 11 && content[2] == 8
		}
		return n > 0
	}
	return true
}

func validOID(content []byte) bool {
	arc, open := uint64(0), false
	for _, octet := range content {
		if arc = arc<<7 | uint64(octet&0x7f); arc > maxArc {
			return false
		}
		if open = octet >= 0x80; !open {
			arc = 0
		}
	}
	return !open
}

// usmStats is the encoded OID 1.3.6.1.6.3.15.1.1.N.0 up to N, with its tag and length.
var usmStats = []byte{tagOID, 10, 0x2b, 6, 1, 6, 3, 15, 1, 1}

// reportedCounter returns the N of the usmStats counter in an unencrypted report, or 0. Reports about
// credentials are not authenticated, so the result must only be used for error messages.
func reportedCounter(datagram []byte) byte {
	if _, after, found := bytes.Cut(datagram, usmStats); found && len(after) > 0 {
		return after[0]
	}
	return 0
}
