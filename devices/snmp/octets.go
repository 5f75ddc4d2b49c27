package snmp

import (
	"encoding/binary"
	"encoding/hex"
	"fmt"
	"net/netip"
	"strconv"
	"strings"
	"time"
	"unicode"
	"unicode/utf8"

	"banyan/model"
)

// The display formats of octet strings, as written under the key as in a profile.
const (
	asAuto = ""     // text where it is text, else hexadecimal
	asText = "text" // always text, in the device's encoding
	asHex  = "hex"  // 0a1b2c
	asMAC  = "mac"  // 00:1b:2c:...
	asIP   = "ip"   // an IPv4 or IPv6 address of 4, 16 or (with a zone) 8 or 20 octets
	asTime = "time" // DateAndTime of RFC 2579
	asBits = "bits" // numbers of the set bits; 0 is the first octet's high bit
)

var formats = []string{asText, asHex, asMAC, asIP, asTime, asBits}

// showOctets formats octets in the asAuto format.
func showOctets(raw string) string {
	trimmed := strings.TrimRight(raw, "\x00")
	if isText(trimmed) {
		return trimmed
	}
	return hex.EncodeToString([]byte(raw))
}

// isUnprintable reports whether r is a control character other than a line end or a tab.
func isUnprintable(r rune) bool {
	whitespace := r == '\n' || r == '\r' || r == '\t'
	return !whitespace && unicode.IsControl(r)
}

// isText reports whether octets are UTF-8 without control characters other than whitespace.
func isText(s string) bool {
	if !utf8.ValidString(s) {
		return false
	}
	for _, r := range s {
		if isUnprintable(r) {
			return false
		}
	}
	return true
}

// show formats octets. It returns false if they are not valid for the format.
func show(raw, as string) (string, bool) {
	switch as {
	case asText:
		return withoutControls(strings.TrimRight(raw, "\x00")), true
	case asHex:
		return hex.EncodeToString([]byte(raw)), true
	case asMAC:
		return showMAC(raw)
	case asIP:
		return showIP(raw)
	case asTime:
		t, ok := dateAndTime(raw)
		return t.String(), ok
	case asBits:
		return showBits(raw), true
	}
	return showOctets(raw), true
}

// withoutControls turns control characters into spaces, so that a device cannot send escape sequences
// to a terminal.
func withoutControls(raw string) string {
	return strings.Map(func(r rune) rune {
		if isUnprintable(r) {
			return ' '
		}
		return r
	}, raw)
}

// showMAC formats a hardware address (6 or 8 octets, or 20 for InfiniBand) with colons. Some agents
// send it already formatted. An empty value is valid, and means no address.
func showMAC(raw string) (string, bool) {
	switch {
	case raw == "":
		return "", true
	case len(raw) == 17 && isText(raw):
		return strings.ToLower(raw), true
	case len(raw) > 32:
		return "", false
	}
	out := make([]byte, 0, 3*len(raw))
	for i := range len(raw) {
		if i > 0 {
			out = append(out, ':')
		}
		out = hex.AppendEncode(out, []byte{raw[i]})
	}
	return string(out), true
}

// showIP formats an address of 4 or 16 octets, or of 8 or 20 with a zone index (RFC 4001).
func showIP(raw string) (string, bool) {
	zone := ""
	if len(raw) == 8 || len(raw) == 20 {
		cut := len(raw) - 4
		z := uint32(raw[cut])<<24 | uint32(raw[cut+1])<<16 | uint32(raw[cut+2])<<8 | uint32(raw[cut+3])
		raw = raw[:cut]
		zone = "%" + strconv.FormatUint(uint64(z), 10)
	}
	addr, ok := netip.AddrFromSlice([]byte(raw))
	if !ok {
		return "", raw == ""
	}
	return addr.String() + zone, true
}

// showBits lists the bits that are set: "0 3 17".
func showBits(raw string) string {
	var out []byte
	for i := range len(raw) {
		for bit := range 8 {
			if raw[i]&(0x80>>bit) != 0 {
				if len(out) > 0 {
					out = append(out, ' ')
				}
				out = strconv.AppendInt(out, int64(8*i+bit), 10)
			}
		}
	}
	return string(out)
}

// displayedOctets returns the octets of a DateAndTime such as "2017-12-21,10:6:56.0,+8:0", or none.
func displayedOctets(text string) string {
	var year uint16
	var sign rune
	o := make([]byte, 11)
	n, _ := fmt.Sscanf(text, "%d-%d-%d,%d:%d:%d.%d,%c%d:%d", &year, &o[2], &o[3], &o[4], &o[5], &o[6], &o[7], &sign, &o[9], &o[10])
	binary.BigEndian.PutUint16(o, year)
	switch {
	case n == 7 && strings.Count(text, ",") == 1:
		return string(o[:8])
	case n == 10 && (sign == '+' || sign == '-'):
		return string(o[:8]) + string(sign) + string(o[9:])
	}
	return ""
}

// dateAndTime parses an RFC 2579 DateAndTime: 11 octets with a UTC offset, or 8 in the device's
// local time, which is assumed to be UTC. Some agents send the type's display form instead.
func dateAndTime(raw string) (model.Time, bool) {
	if len(raw) > 11 {
		raw = displayedOctets(raw)
	}
	if len(raw) != 8 && len(raw) != 11 {
		return 0, false
	}
	year := int(raw[0])<<8 | int(raw[1])
	month := int(raw[2])
	day := int(raw[3])
	hour := int(raw[4])
	minute := int(raw[5])
	second := int(raw[6])
	tenth := int(raw[7])
	validMonth := year != 0 && month >= 1 && month <= 12
	validDate := validMonth && day >= 1 && day <= 31
	validTime := hour <= 23 && minute <= 59 && second <= 60
	if !validDate || !validTime || tenth > 9 {
		return 0, false
	}
	zone := time.UTC
	if len(raw) == 11 {
		east := 3600*int(raw[9]) + 60*int(raw[10])
		signed := raw[8] == '+' || raw[8] == '-'
		if !signed || raw[9] > 14 || raw[10] > 59 {
			return 0, false
		}
		if raw[8] == '-' {
			east = -east
		}
		zone = time.FixedZone("", east)
	}
	at := time.Date(year, time.Month(month), day, hour, minute, min(second, 59), tenth*int(100*time.Millisecond), zone)
	if at.Day() != day {
		return 0, false // an impossible date, such as 31 February
	}
	return model.TimeOf(at), true
}
