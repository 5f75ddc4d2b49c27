package inventory

import (
	"net/netip"
	"regexp"
	"strings"
)

// Term is one word of a search, with the addresses that it can stand for.
type Term struct {
	text   string       // in lower case
	subnet netip.Prefix // valid for a subnet, and for a whole IP address
	mac    string       // hexadecimal digits of a MAC address, or of whole bytes of one
}

var (
	// spacedMAC is the notation of net-snmp, which would otherwise be six words.
	spacedMAC = regexp.MustCompile(`(?:^| )[0-9a-f]{2}(?: [0-9a-f]{2}){5}(?: |$)`)
	// unpaddedMAC is the notation of BSD's arp, without leading zeros.
	unpaddedMAC = regexp.MustCompile(`^[0-9a-f]{1,2}(?:[:-][0-9a-f]{1,2}){5}$`)
	// groupedMAC is at least three bytes, or two groups. Dots count only between groups of four
	// digits, so that the start of an IPv4 address is not taken for one.
	groupedMAC = regexp.MustCompile(`^(?:(?:[0-9a-f]{2}){3,}|(?:[0-9a-f]{2})+(?:[:-](?:[0-9a-f]{2})+)+[:-]?|[0-9a-f]{4}(?:\.[0-9a-f]{4})+\.?)$`)

	withoutSeparators = strings.NewReplacer(":", "", "-", "", ".", "", " ", "")
)

// ParseTerms splits the text of a search into terms.
func ParseTerms(text string) []Term {
	text = strings.Join(strings.Fields(strings.ToLower(text)), " ")
	var terms []Term
	if at := spacedMAC.FindStringIndex(text); at != nil {
		spaced := strings.TrimSpace(text[at[0]:at[1]])
		terms = append(terms, Term{text: spaced, mac: macDigits(spaced)})
		text = text[:at[0]] + " " + text[at[1]:]
	}
	for word := range strings.FieldsSeq(text) {
		term := Term{text: word}
		if ip, isIP := ipOf(word); isIP {
			term.subnet = netip.PrefixFrom(ip, ip.BitLen())
		} else if subnet, err := netip.ParsePrefix(word); err == nil {
			term.subnet = subnet
		} else if groupedMAC.MatchString(word) || unpaddedMAC.MatchString(word) {
			term.mac = macDigits(word)
		}
		terms = append(terms, term)
	}
	return terms
}

// ipOf parses an IP address, with or without brackets, and drops its zone.
func ipOf(text string) (netip.Addr, bool) {
	ip, err := netip.ParseAddr(strings.Trim(text, "[]"))
	return ip.WithZone("").Unmap(), err == nil
}

// macDigits returns the digits of a MAC address in lower case and any notation.
func macDigits(text string) string {
	if len(text) < len("00:00:00:00:00:00") && unpaddedMAC.MatchString(text) {
		var digits strings.Builder
		for group := range strings.FieldsFuncSeq(text, func(r rune) bool { return r == ':' || r == '-' }) {
			digits.WriteString(strings.Repeat("0", 2-len(group)) + group)
		}
		return digits.String()
	}
	return withoutSeparators.Replace(text)
}

// concerns reports whether the term can match a value in this role. It saves reading the MAC address
// of every port for a word that is not a MAC address.
func (t *Term) concerns(r role) bool { return r != roleMAC || t.mac != "" }

// matches compares a whole IP address or a subnet by value, so that 10.0.0.1 does not find
// 10.0.0.12. Anything else matches as a part of the value.
func (t *Term) matches(r role, value string) bool {
	value = strings.ToLower(value)
	switch {
	case r == roleMAC:
		for digits := macDigits(value); t.mac != "" && len(digits) >= len(t.mac); digits = digits[2:] {
			if strings.HasPrefix(digits, t.mac) {
				return true
			}
		}
		return false
	case r == roleVersion && strings.HasSuffix(t.text, "."): // the start of an IP address
		return false
	case r == roleAddress && t.subnet.IsValid():
		if endpoint, err := netip.ParseAddrPort(value); err == nil {
			value = endpoint.Addr().String()
		}
		ip, isIP := ipOf(value)
		return isIP && t.subnet.Contains(ip)
	}
	return t.occursIn(value)
}

// occursIn reports whether a text in lower case contains the term. A whole IP address must not be a
// part of a longer one.
func (t *Term) occursIn(text string) bool {
	digitAt := func(i int) bool { return i >= 0 && i < len(text) && text[i] >= '0' && text[i] <= '9' }
	for from := 0; ; from++ {
		at := strings.Index(text[from:], t.text)
		if at < 0 {
			return false
		}
		from += at
		if !t.subnet.IsSingleIP() || !digitAt(from-1) && !digitAt(from+len(t.text)) {
			return true
		}
	}
}
