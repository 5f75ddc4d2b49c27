package dialect

import "strings"

// escapeLength is the length of rsyslog's escape for a control character: # and three octal digits.
const escapeLength = len("#012")

// likelihood is how probable it is that a # begins an escape.
type likelihood uint8

const (
	unlikely likelihood = iota
	possible            // counts as an escape only in a message that also has a likely one
	likely
)

// UnescapeRsyslog restores the line breaks and tabs that rsyslog writes as #012, #015 and #011, and
// removes colour codes that begin with #033. rsyslog does not escape # itself, so what looks like a
// number ("order #0123") or a colour ("#012abc") stays. Callers keep the original bytes.
func UnescapeRsyslog(text string) string {
	if !isEscaped(text) {
		return text
	}

	restored := make([]byte, 0, len(text))
	for at := 0; at < len(text); at++ {
		c := text[at]
		if c == '#' && likelihoodAt(text, at) != unlikely {
			c = controlOf(text[at:])
			at += escapeLength - 1
		}
		restored = append(restored, c)
	}
	return strings.TrimRight(Plain(string(restored)), "\r\n")
}

// isEscaped reports whether a text has a likely escape, and no tab, which rsyslog would have escaped.
func isEscaped(text string) bool {
	for at := 0; ; at++ {
		next := strings.IndexByte(text[at:], '#')
		if next < 0 {
			return false
		}
		at += next
		if likelihoodAt(text, at) == likely {
			return !strings.Contains(text, "\t")
		}
	}
}

// controlOf returns the character whose escape a text begins with, or 0.
func controlOf(text string) byte {
	switch text[:min(len(text), escapeLength)] {
	case "#011":
		return '\t'
	case "#012":
		return '\n'
	case "#015":
		return '\r'
	}
	if strings.HasPrefix(text, "#033[") {
		return '\x1b'
	}
	return 0
}

// likelihoodAt judges whether the # at this offset begins an escape, from the text around it.
func likelihoodAt(text string, at int) likelihood {
	control := controlOf(text[at:])
	if control == 0 {
		return unlikely
	}

	const digits = "0123456789"
	after := text[at+escapeLength:]
	rest := strings.TrimLeft(after, digits+"abcdefghijklmnopqrstuvwxyzABCDEFGHIJKLMNOPQRSTUVWXYZ")
	word := after[:len(after)-len(rest)]
	beginsWord := at == 0 || strings.IndexByte(` ="'(`, text[at-1]) >= 0
	isNumber := word != "" && strings.Trim(word, digits) == ""
	isColour := len(word) == 3 && strings.Trim(word, digits+"abcdefABCDEF") == ""
	hasGroups := len(rest) > 1 && strings.ContainsAny(rest[:1], ".:") && strings.ContainsAny(rest[1:2], digits)

	switch {
	case control == '\x1b', controlOf(after) != 0, strings.HasPrefix(after, "  "): // a colour code, or an indented line
		return likely
	case isNumber && hasGroups: // client#011192.0.2.7
		return likely
	case beginsWord && (isColour || len(word) < 2): // ticket #011, room #012b
		return unlikely
	case beginsWord && strings.ContainsAny(word[:1], digits): // order #0123
		return unlikely
	case isNumber && controlOf(rest) == 0: // order#0123, or a last column
		return possible
	}
	return likely
}
