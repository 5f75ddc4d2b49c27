package snmp

import (
	"cmp"
	"slices"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/clip"
)

// matchAcrossEncodings is match for rows whose names may have been decoded differently before. It
// compares each row under the name that its octets had then, so that it keeps its child.
func (m *matching) matchAcrossEncodings() []*part {
	byOctets, withoutOctets := map[string]string{}, map[string]bool{}
	for _, p := range m.before {
		if p.octets != "" {
			byOctets[p.octets] = p.name
		} else {
			withoutOctets[p.name] = true
		}
	}

	now := m.now
	defer func() { m.now = now }()
	m.now = slices.Clone(now)
	for i := range m.now {
		switch p := &m.now[i]; {
		case p.octets == "", withoutOctets[p.name]:
		case withoutOctets[formerName(p.octets)]:
			p.name = formerName(p.octets)
		default:
			p.name = cmp.Or(byOctets[p.octets], p.name)
		}
	}
	return m.match()
}

// formerName returns the name under which earlier releases stored a row whose octets were not UTF-8: one
// character for each byte. It only recognizes such a row, and is never shown.
func formerName(octets string) string {
	var name strings.Builder
	for _, b := range []byte(strings.TrimRight(octets, "\x00")) {
		name.WriteRune(rune(b))
	}
	return clip.Prefix(strings.TrimSpace(withoutControls(name.String())), maxLabel)
}

// nameForFilter returns the name that the setting interfaces is compared with. Its patterns may have been
// written for the former name of a port, which must not disappear while its name cannot be decoded.
func (w *row) nameForFilter(name string) string {
	if w.octets != "" && strings.ContainsRune(name, utf8.RuneError) {
		return formerName(w.octets)
	}
	return name
}

func isASCII(text string) bool {
	return !strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}
