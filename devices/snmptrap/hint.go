package snmptrap

import (
	"strconv"
	"unicode/utf8"
)

// binary reports whether the object's display hint marks it as binary. Its octets are then never
// shown as text, even if, as in some addresses, they are all letters.
func (o *object) binary() bool {
	f := parseHint(o.hint)
	return f.form != 0 && f.form != 'a' && f.form != 't'
}

// hintSpec is one specification of a DISPLAY-HINT for octets: RFC 2579, section 3.1.
type hintSpec struct {
	repeated              bool // the next octet is a repeat count
	length                int  // octets
	form                  byte // x, d, o, a or t; zero if the hint is invalid
	separator, terminator string
	rest                  string // the specifications that follow
}

// parseHint parses the first specification of a hint.
func parseHint(hint string) (p hintSpec) {
	if hint != "" && hint[0] == '*' {
		p.repeated, hint = true, hint[1:]
	}
	digits := 0
	for digits < len(hint) && isDigit(hint[digits]) {
		digits++
	}
	length, err := strconv.Atoi(hint[:digits])
	if err != nil || digits == len(hint) || length > maxShown*2 {
		return hintSpec{}
	}
	p.length = length
	p.form = hint[digits]
	p.rest = hint[digits+1:]
	p.separator, p.rest = cutSeparator(p.rest)
	if p.repeated {
		p.terminator, p.rest = cutSeparator(p.rest)
	}
	return p
}

// cutSeparator splits a separator or terminator off a hint, if one comes before the next specification.
func cutSeparator(hint string) (one, rest string) {
	if hint == "" || isDigit(hint[0]) || hint[0] == '*' {
		return "", hint
	}
	return hint[:1], hint[1:]
}

// appendHinted formats octets by a display hint: 0:1b:2f:0:0:1, 2026-1-2,3:4:5.0. The last
// specification applies to all remaining octets.
func appendHinted(to []byte, hint string, octets []byte) (text []byte, ok bool) {
	from := len(to)
	for len(octets) > 0 {
		p := parseHint(hint)
		times := 1
		if p.repeated {
			times, octets = int(octets[0]), octets[1:]
		}
		if p.length == 0 && p.rest == "" {
			return to[:from], false // it would loop forever
		}
		for i := range times {
			literalOnly := p.length == 0 && i == 0 // such a part applies once even without octets
			if len(octets) == 0 && !literalOnly {
				break
			}
			n := min(p.length, len(octets))
			if to, ok = appendPart(to, p.form, octets[:n]); !ok {
				return to[:from], false
			}
			if octets = octets[n:]; len(octets) > 0 && (i < times-1 || p.terminator == "") {
				to = append(to, p.separator...)
			}
		}
		if len(octets) > 0 {
			to = append(to, p.terminator...)
		}
		if p.rest != "" {
			hint = p.rest
		}
	}
	return to, len(to) > from
}

func appendPart(to []byte, form byte, octets []byte) ([]byte, bool) {
	bases := map[byte]int{'x': 16, 'd': 10, 'o': 8}
	if form == 'a' || form == 't' {
		if !utf8.Valid(octets) || !printable(octets) {
			return to, false
		}
		return append(to, octets...), true
	}
	n, ok := unsigned(octets)
	if len(octets) == 0 {
		return to, true
	}
	if base := bases[form]; ok && base != 0 {
		if base == 16 && n < 16 {
			to = append(to, '0')
		}
		return strconv.AppendUint(to, n, base), true
	}
	return to, false
}
