package snmp

import (
	"bytes"
	"context"
	"encoding/binary"
	"fmt"
	"math/rand/v2"
	"net/netip"
	"strconv"
	"sync"
	"time"

	"github.com/gosnmp/gosnmp"
)

// buffers holds the datagrams of one exchange.
type buffers struct {
	in         [1 << 16]byte
	out, names []byte
	ends       []int // end offset of each name in names
}

var exchangeBuffers = sync.Pool{New: func() any { return new(buffers) }}

// decoded holds the last decoded response; the next one reuses its memory. The Value of each
// variable in packet is a *reading.
type decoded struct {
	packet   gosnmp.SnmpPacket
	readings []reading
}

// exchangeDirect sends an SNMP v1 or v2c read request and waits for the response, with the client's
// timeout and retries. It bypasses gosnmp, whose dozen allocations per value were half the cost of
// a poll. The response is valid until the next request.
func (s *session) exchangeDirect(ctx context.Context, kind gosnmp.PDUType, list []oid, nonRepeaters, repetitions int) (answer *gosnmp.SnmpPacket, err error) {
	b := exchangeBuffers.Get().(*buffers)
	defer exchangeBuffers.Put(b)
	first := 1<<24 + rand.Uint32N(1<<31-1<<25) // every ID has four octets
	for id := first; id <= first+uint32(s.client.Retries); id++ {
		if err := ctx.Err(); err != nil {
			return nil, err
		}
		deadline := time.Now().Add(s.client.Timeout)
		last := false
		if end, limited := ctx.Deadline(); limited && end.Before(deadline) {
			deadline, last = end, true
		}
		if err := s.conn.SetDeadline(deadline); err != nil {
			return nil, err
		}
		b.out = s.target.appendRequest(b.out[:0], kind, id, list, nonRepeaters, repetitions)
		for _, err = s.conn.Write(b.out); err == nil; {
			answer, err = s.receive(b)
			if err != nil {
				break
			}
			ours := answer.RequestID >= first && answer.RequestID <= id
			if ours || answer.RequestID == 0 { // some agents answer with the ID 0
				return answer, nil
			}
		}
		if last && isTimeout(err) {
			break
		}
	}
	return nil, err
}

// receive reads one datagram. Anything but a plain response is decoded by gosnmp.
func (s *session) receive(b *buffers) (answer *gosnmp.SnmpPacket, err error) {
	n, err := s.conn.Read(b.in[:])
	if err != nil {
		return nil, err
	}
	if s.decoded.decode(b.in[:n], b) {
		return &s.decoded.packet, nil
	}
	defer func() {
		if p := recover(); p != nil {
			answer, err = nil, fmt.Errorf("recover: %v", p)
		}
	}()
	return s.client.SnmpDecodePacket(bytes.Clone(b.in[:n]))
}

// appendRequest appends the BER encoding of a v1 or v2c request to b, which must be empty. Each
// element is opened with a length of 0, which closeElement fills in.
func (t *target) appendRequest(b []byte, kind gosnmp.PDUType, id uint32, list []oid, nonRepeaters, repetitions int) []byte {
	b = append(b, tagSequence, 0, tagInteger, 1, byte(t.version), tagOctets, byte(len(t.community)))
	b = append(append(b, t.community...), byte(kind), 0)
	pdu := len(b)
	b = binary.BigEndian.AppendUint32(append(b, tagInteger, 4), id)
	for _, n := range [...]int{nonRepeaters, repetitions} { // at most maxRepetitions
		b = append(b, tagInteger, 1)
		if n >= 0x80 {
			b = append(b[:len(b)-1], 2, 0)
		}
		b = append(b, byte(n))
	}
	b = append(b, tagSequence, 0)
	varbinds := len(b)
	for _, o := range list {
		b = append(b, tagSequence, 0, tagOID, 0)
		name := len(b)
		b = closeElement(append(closeElement(appendArcs(b, o), name), byte(gosnmp.Null), 0), name-2)
	}
	return closeElement(closeElement(closeElement(b, varbinds), pdu), 2)
}

// closeElement fills in the length of an element whose content is b[from:], in the octet before that.
func closeElement(b []byte, from int) []byte {
	n := len(b) - from
	if n < 0x80 {
		b[from-1] = byte(n)
		return b
	}
	length := bytes.TrimLeft(binary.BigEndian.AppendUint32(make([]byte, 0, 4), uint32(n)), "\x00")
	b = append(b, length...)
	copy(b[from+len(length):], b[from:])
	copy(b[from:], length)
	b[from-1] = 0x80 | byte(len(length))
	return b
}

// appendArcs appends the BER content of an OID: the first two arcs combined, each in base 128.
func appendArcs(b []byte, o oid) []byte {
	top, rest := nextArc(string(o))
	for top *= 40; rest != ""; top = 0 {
		var arc uint64
		arc, rest = nextArc(rest)
		arc += top
		for shift := 35; shift > 0; shift -= 7 {
			if arc>>shift != 0 {
				b = append(b, 0x80|byte(arc>>shift))
			}
		}
		b = append(b, byte(arc&0x7f))
	}
	return b
}

// decode reads a well-formed response without an error status. It reports false for any other.
func (r *decoded) decode(datagram []byte, b *buffers) bool {
	ok := true
	take := func(from *[]byte, want byte) []byte {
		tag, content, rest, whole := element(*from)
		*from, ok = rest, ok && whole && tag == want
		return content
	}
	message := take(&datagram, tagSequence)
	version := take(&message, tagInteger)
	take(&message, tagOctets)
	pdu := take(&message, tagResponse)
	id := take(&pdu, tagInteger)
	status := take(&pdu, tagInteger)
	index := take(&pdu, tagInteger)
	varbinds := take(&pdu, tagSequence)
	wellFormed := ok && len(datagram)+len(message)+len(pdu) == 0
	communityBased := len(version) == 1 && version[0] <= 1
	usualID := len(id) == 4 && id[0] < 0x80
	noError := string(status) == "\x00" && string(index) == "\x00"
	usualHeader := communityBased && usualID && noError
	if !wellFormed || !usualHeader {
		return false
	}

	r.readings = r.readings[:0]
	b.names = b.names[:0]
	b.ends = b.ends[:0]
	for len(varbinds) > 0 {
		varbind := take(&varbinds, tagSequence)
		name := take(&varbind, tagOID)
		tag, content, extra, whole := element(varbind)
		value := plainValue(tag, content)
		var named bool
		b.names, named = appendOID(b.names, name)
		usualValue := whole && len(extra) == 0 && value.form != nothing
		if !ok || !named || !usualValue {
			return false
		}
		r.readings = append(r.readings, value)
		b.ends = append(b.ends, len(b.names))
	}

	r.packet = gosnmp.SnmpPacket{PDUType: gosnmp.GetResponse, RequestID: binary.BigEndian.Uint32(id), Variables: r.packet.Variables[:0]}
	names, from := string(b.names), 0
	for i, end := range b.ends {
		r.packet.Variables = append(r.packet.Variables, gosnmp.SnmpPDU{Name: names[from:end], Value: &r.readings[i]})
		from = end
	}
	return true
}

// plainValue decodes a value of a usual type and length, and returns the zero reading for others.
func plainValue(tag byte, content []byte) reading {
	number := func(f form, size int) reading {
		n := len(content)
		zeroPadded := n == size+1 && content[0] == 0 && f != integer
		if n == 0 || n > size && !zeroPadded {
			return reading{}
		}
		r := reading{form: f}
		if f == integer && content[0] >= 0x80 {
			r.number--
		}
		for _, octet := range content {
			r.number = r.number<<8 | uint64(octet)
		}
		return r
	}
	switch kind := gosnmp.Asn1BER(tag); {
	case tag == tagInteger:
		return number(integer, 4)
	case tag == tagCounter32:
		return number(counter32, 4)
	case tag == tagGauge32:
		return number(unsigned, 4)
	case tag == tagTicks:
		return number(ticks, 4)
	case tag == tagCounter64:
		return number(counter64, 8)
	case tag == tagOctets:
		return reading{form: octets, text: string(content)}
	case tag == tagAddress && len(content) == 4:
		return reading{form: address, text: netip.AddrFrom4([4]byte(content)).String()}
	case tag == tagOID:
		if text, ok := appendOID(nil, content); ok {
			return reading{form: objectID, text: string(text[1:])}
		}
	case len(content) == 0 && kind == gosnmp.EndOfMibView:
		return reading{form: ended}
	case len(content) == 0 && (kind == gosnmp.NoSuchObject || kind == gosnmp.NoSuchInstance):
		return reading{form: absent}
	}
	return reading{}
}

// appendOID appends an encoded OID as text. It reports false unless the encoding is canonical.
func appendOID(text, content []byte) ([]byte, bool) {
	arc, first := uint64(0), true
	for _, octet := range content {
		if arc = arc<<7 | uint64(octet&0x7f); arc > maxArc || arc == 0 && octet == 0x80 {
			return text, false
		}
		if octet >= 0x80 {
			continue
		}
		if first {
			top := min(arc/40, 2)
			text = append(text, '.', '0'+byte(top))
			arc = arc - 40*top
			first = false
		}
		text = append(text, '.')
		if arc < 10 {
			text = append(text, '0'+byte(arc))
		} else {
			text = strconv.AppendUint(text, arc, 10)
		}
		arc = 0
	}
	return text, !first && arc == 0
}
