package snmp

import (
	"cmp"
	"math"
	"net"
	"strconv"

	"github.com/gosnmp/gosnmp"
)

// form is the SNMP type of a reading, or the reason why there is none.
type form uint8

const (
	nothing   form = iota // not asked, or not answered
	integer               // Integer32
	unsigned              // Gauge32, Unsigned32
	counter32             // wraps at 2^32
	counter64             // wraps at 2^64
	ticks                 // hundredths of a second
	float                 // Opaque float or double
	octets                // any bytes
	objectID              // an object identifier, in text
	address               // an IPv4 address, in text
	absent                // the device has no such object
	ended                 // endOfMibView
	broken                // an error status, or an undecodable value
)

// reading is the raw answer for one object.
type reading struct {
	form   form
	number uint64 // integers in two's complement, or a float's bits
	text   string // octets, OID or address; if broken, the error status, if any
}

// present reports whether the reading has a value.
func (r reading) present() bool { return r.form > nothing && r.form < absent }

// numeric reports whether the reading is a whole number.
func (r reading) numeric() bool { return r.form >= integer && r.form <= ticks }

// read converts a value that gosnmp has decoded. It copies octets, because gosnmp's slices point
// into the receive buffer.
func read(v *gosnmp.SnmpPDU) reading {
	if r, ok := v.Value.(*reading); ok { // see exchangeDirect
		return *r
	}
	switch v.Type {
	case gosnmp.Integer:
		if n, ok := v.Value.(int); ok {
			return reading{form: integer, number: uint64(int64(n))}
		}
	case gosnmp.Gauge32, gosnmp.Uinteger32:
		return integerReading(unsigned, v.Value)
	case gosnmp.Counter32:
		return integerReading(counter32, v.Value)
	case gosnmp.TimeTicks:
		return integerReading(ticks, v.Value)
	case gosnmp.Counter64:
		return integerReading(counter64, v.Value)
	case gosnmp.OctetString, gosnmp.BitString:
		if b, ok := v.Value.([]byte); ok {
			return reading{form: octets, text: string(b)}
		}
	case gosnmp.ObjectIdentifier:
		if text, ok := v.Value.(string); ok {
			return reading{form: objectID, text: oid(text).String()}
		}
	case gosnmp.IPAddress:
		if text, ok := v.Value.(string); ok && net.ParseIP(text) != nil {
			return reading{form: address, text: text}
		}
	case gosnmp.OpaqueFloat:
		if f, ok := v.Value.(float32); ok {
			return reading{form: float, number: math.Float64bits(float64(f))}
		}
	case gosnmp.OpaqueDouble:
		if f, ok := v.Value.(float64); ok {
			return reading{form: float, number: math.Float64bits(f)}
		}
	case gosnmp.Opaque:
		if b, ok := v.Value.([]byte); ok {
			return opaque(b)
		}
	case gosnmp.NoSuchObject, gosnmp.NoSuchInstance, gosnmp.Null:
		return reading{form: absent}
	case gosnmp.EndOfMibView:
		return reading{form: ended}
	}
	return reading{form: broken}
}

// opaque unwraps the 64-bit integers that net-snmp hides in an Opaque; anything else stays octets.
func opaque(b []byte) reading {
	forms := map[byte]form{0x76: counter64, 0x7a: integer, 0x7b: unsigned}
	wrapsInteger := len(b) >= 4 && b[0] == 0x9f && forms[b[1]] != nothing
	if !wrapsInteger || int(b[2]) != len(b)-3 || !decodable(tagCounter64, b[3:]) {
		return reading{form: octets, text: string(b)}
	}
	r := reading{form: forms[b[1]]}
	if r.form == integer && b[3] >= 0x80 {
		r.number = math.MaxUint64
	}
	for _, octet := range b[3:] {
		r.number = r.number<<8 | uint64(octet)
	}
	return r
}

// cause says why a broken reading is broken.
func (r reading) cause() string { return cmp.Or(r.text, "the value cannot be decoded") }

func integerReading(s form, value any) reading {
	switch n := value.(type) {
	case uint:
		return reading{form: s, number: uint64(n)}
	case uint32:
		return reading{form: s, number: uint64(n)}
	case uint64:
		return reading{form: s, number: n}
	case int:
		return reading{form: s, number: uint64(int64(n))}
	}
	return reading{form: broken}
}

// signed returns an integer reading as an int64. Larger values are clamped, with exact set to
// false.
func (r reading) signed() (n int64, exact bool) {
	if r.form == integer || r.number <= math.MaxInt64 {
		return int64(r.number), true
	}
	return math.MaxInt64, false
}

// typeName returns the standard name of the reading's type.
func (r reading) typeName() string {
	names := [...]string{"", "Integer32", "Gauge32", "Counter32", "Counter64", "TimeTicks", "Float", "OctetString", "ObjectIdentifier", "IpAddress", "noSuchObject", "endOfMibView", "unknown"}
	return names[r.form]
}

// plain formats the reading for a walk: numbers in decimal, and octets as text if printable,
// otherwise in hexadecimal.
func (r reading) plain() string {
	switch r.form {
	case integer:
		return strconv.FormatInt(int64(r.number), 10)
	case unsigned, counter32, counter64, ticks:
		return strconv.FormatUint(r.number, 10)
	case float:
		return strconv.FormatFloat(math.Float64frombits(r.number), 'g', -1, 64)
	case octets:
		return showOctets(r.text)
	case objectID, address:
		return r.text
	}
	return ""
}
