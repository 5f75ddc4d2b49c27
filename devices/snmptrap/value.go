package snmptrap

import (
	"encoding/binary"
	"encoding/hex"
	"math"
	"net/netip"
	"strconv"
	"time"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

const (
	tick        = 10 * time.Millisecond
	maxShown    = 200 // octets of a value shown in the message; the event field has the whole value
	absentValue = "noSuchObject"
)

func decimal(n uint64) string { return strconv.FormatUint(n, 10) }

// value converts a varbind to the value of an event field.
func (v *varbind) value(o *object) model.Value {
	switch v.tag {
	case tagInteger:
		if n, ok := signed(v.octets); ok {
			return model.Int64(n)
		}
	case tagCounter32, tagGauge32, tagUnsigned32, tagCounter64:
		if n, ok := unsigned(v.octets); ok && n <= math.MaxInt64 {
			return model.Int64(int64(n))
		} else if ok {
			return model.String(decimal(n))
		}
	case tagTicks:
		if n, ok := unsigned(v.octets); ok && n <= math.MaxUint32 {
			return model.Duration(time.Duration(n) * tick)
		}
	case tagOctets:
		if !o.binary() && printable(v.octets) {
			return model.String(string(v.octets))
		}
	case tagOID:
		if text, ok := appendOID(nil, v.octets); ok {
			return model.String(string(text))
		}
	case tagAddress:
		if at, ok := netip.AddrFromSlice(v.octets); ok {
			return model.String(at.String())
		}
	case tagOpaque:
		if f, ok := float(v.octets); ok {
			return model.Float64(f)
		}
	case tagNull, tagNoObject, tagNoInstance, tagEndOfView:
		return model.String(absentValue)
	}
	return model.Bytes(v.octets)
}

// float decodes a float that net-snmp and others wrap in an Opaque, as a nested element with a
// two-octet tag.
func float(b []byte) (float64, bool) {
	switch {
	case len(b) == 7 && [3]byte(b) == [3]byte{0x9f, 0x78, 4}:
		return float64(math.Float32frombits(binary.BigEndian.Uint32(b[3:]))), true
	case len(b) == 11 && [3]byte(b) == [3]byte{0x9f, 0x79, 8}:
		return math.Float64frombits(binary.BigEndian.Uint64(b[3:])), true
	}
	return 0, false
}

func isTabOrLineEnd(r rune) bool { return r == '\t' || r == '\r' || r == '\n' }

// printable reports whether octets are displayable text.
func printable(b []byte) bool {
	ascii := true
	for _, c := range b {
		if c < ' ' && !isTabOrLineEnd(rune(c)) || c == 0x7f {
			return false
		}
		ascii = ascii && c < utf8.RuneSelf
	}
	if ascii {
		return true
	}
	for len(b) > 0 {
		r, size := utf8.DecodeRune(b)
		invalid := r == utf8.RuneError && size <= 1
		if invalid || unicode.IsControl(r) && !isTabOrLineEnd(r) {
			return false
		}
		b = b[size:]
	}
	return true
}

// appendFormatted formats a value for users: up(1), "a text", 3m20s.
func (n *names) appendFormatted(to []byte, v *varbind, o *object) []byte {
	switch v.tag {
	case tagInteger:
		if number, ok := signed(v.octets); ok {
			if name := o.values[number]; name != "" {
				return append(strconv.AppendInt(append(append(to, name...), '('), number, 10), ')')
			}
			return strconv.AppendInt(to, number, 10)
		}
	case tagOctets:
		shown := v.octets[:min(len(v.octets), maxShown)]
		if o.binary() {
			if text, ok := appendHinted(to, o.hint, shown); ok {
				return text
			}
		} else if printable(v.octets) {
			return appendText(to, v.octets)
		}
		return appendHex(to, shown)
	case tagOID:
		if found := n.objects[string(v.octets)]; found != nil {
			return append(to, found.name...)
		}
	}
	switch x := v.value(o); x.Type() {
	case model.TypeBytes:
		return appendHex(to, v.octets[:min(len(v.octets), maxShown)])
	default:
		return append(to, x.String()...)
	}
}

func appendHex(to, octets []byte) []byte { return hex.AppendEncode(append(to, "0x"...), octets) }

// appendText appends a text, quoted unless it is a single word.
func appendText(to, text []byte) []byte {
	if len(text) > maxShown {
		text = text[:maxShown]
		for len(text) > 0 && !utf8.Valid(text) {
			text = text[:len(text)-1]
		}
	}
	for _, c := range text {
		special := c == '"' || c == '=' || c == '\\'
		if c <= ' ' || special {
			return strconv.AppendQuote(to, string(text))
		}
	}
	if len(text) == 0 {
		return append(to, `""`...)
	}
	return append(to, text...)
}
