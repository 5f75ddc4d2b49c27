package refsite

import (
	"cmp"
	"fmt"
	"math/bits"
	"strconv"
	"strings"
)

// BER tags (RFC 3416, section 3).
const (
	tagInteger   = 0x02
	tagOctets    = 0x04
	tagNull      = 0x05
	tagOID       = 0x06
	tagSequence  = 0x30
	tagAddress   = 0x40
	tagCounter32 = 0x41
	tagGauge32   = 0x42
	tagTicks     = 0x43
	tagOpaque    = 0x44
	tagCounter64 = 0x46

	tagNoSuchObject = 0x80
	tagEndOfMIB     = 0x82

	tagGet      = 0xa0
	tagGetNext  = 0xa1
	tagResponse = 0xa2
	tagSet      = 0xa3
	tagGetBulk  = 0xa5
)

// elements reads consecutive BER elements. After the first malformed one, bad stays true.
type elements struct {
	rest []byte
	bad  bool
}

// next returns the tag and the content of the next element.
func (e *elements) next() (tag byte, content []byte) {
	b := e.rest
	e.rest = nil
	if len(b) < 2 {
		e.bad = true
		return 0, nil
	}
	length, at := int(b[1]), 2
	if length >= 0x80 {
		at += length - 0x80
		if at == 2 || at > min(len(b), 6) {
			e.bad = true
			return 0, nil
		}
		length = 0
		for _, octet := range b[2:at] {
			length = min(length, 1<<20)<<8 | int(octet)
		}
	}
	if length > len(b)-at {
		e.bad = true
		return 0, nil
	}
	e.rest = b[at+length:]
	return b[0], b[at : at+length]
}

// expect returns the content of the next element, which must have this tag.
func (e *elements) expect(tag byte) []byte {
	got, content := e.next()
	e.bad = e.bad || got != tag
	return content
}

// count reads an INTEGER, and limits it to the range from 0 to 65535.
func (e *elements) count() (n int) {
	content := e.expect(tagInteger)
	if len(content) > 0 && content[0] >= 0x80 {
		return 0
	}
	for _, octet := range content {
		n = min(n<<8|int(octet), 0xffff)
	}
	return n
}

func appendHeader(to []byte, tag byte, length int) []byte {
	switch {
	case length < 0x80:
		return append(to, tag, byte(length))
	case length < 0x100:
		return append(to, tag, 0x81, byte(length))
	case length < 0x10000:
		return append(to, tag, 0x82, byte(length>>8), byte(length))
	}
	return append(to, tag, 0x83, byte(length>>16), byte(length>>8), byte(length))
}

func appendElement[T string | []byte](to []byte, tag byte, content T) []byte {
	return append(appendHeader(to, tag, len(content)), content...)
}

// appendNumber encodes n in the fewest octets. Only an INTEGER is signed; 32-bit types wrap.
func appendNumber(to []byte, tag byte, n uint64) []byte {
	if tag != tagInteger && tag != tagCounter64 {
		n = uint64(uint32(n))
	}
	size := bits.Len64(n)/8 + 1
	if tag == tagInteger && int64(n) < 0 {
		size = bits.Len64(^n)/8 + 1
	}
	to = append(to, tag, byte(size))
	for i := size - 1; i >= 0; i-- {
		to = append(to, byte(n>>(8*i)))
	}
	return to
}

// parseOID converts a dotted OID to the content of its BER element.
func parseOID(dotted string) (string, error) {
	var arcs []uint64
	for part := range strings.SplitSeq(strings.TrimPrefix(dotted, "."), ".") {
		arc, err := strconv.ParseUint(part, 10, 32)
		if err != nil {
			return "", fmt.Errorf("%.80q is not a numeric OID", dotted)
		}
		arcs = append(arcs, arc)
	}
	if len(arcs) == 1 {
		arcs = append(arcs, 0)
	}
	arcs[1] += 40 * arcs[0]
	var encoded []byte
	for _, arc := range arcs[1:] {
		for shift := (bits.Len64(arc) - 1) / 7 * 7; shift > 0; shift -= 7 {
			encoded = append(encoded, byte(arc>>shift)|0x80)
		}
		encoded = append(encoded, byte(arc)&0x7f)
	}
	return string(encoded), nil
}

// compareOIDs orders encoded OIDs. Of two arcs, the one with the longer encoding is greater.
func compareOIDs(a, b string) int {
	at := 0
	for at < len(a) && at < len(b) && a[at] == b[at] {
		at++
	}
	if at == len(a) || at == len(b) {
		return cmp.Compare(len(a), len(b))
	}
	arcEnd := func(s string) int {
		end := at
		for end < len(s) && s[end] >= 0x80 {
			end++
		}
		return end
	}
	return cmp.Or(cmp.Compare(arcEnd(a), arcEnd(b)), cmp.Compare(a[at], b[at]))
}
