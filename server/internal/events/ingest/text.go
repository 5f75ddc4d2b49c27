package ingest

import (
	"strings"
	"unicode/utf16"
	"unicode/utf8"
)

// unescape decodes a string with valid escapes. A lone surrogate becomes U+FFFD.
func unescape(raw string) string {
	var out strings.Builder
	out.Grow(len(raw))
	for {
		plain, rest, escaped := strings.Cut(raw, `\`)
		out.WriteString(plain)
		if !escaped {
			return out.String()
		}
		raw = rest[1:]
		switch c := rest[0]; c {
		case 'b':
			out.WriteByte('\b')
		case 'f':
			out.WriteByte('\f')
		case 'n':
			out.WriteByte('\n')
		case 'r':
			out.WriteByte('\r')
		case 't':
			out.WriteByte('\t')
		case 'u':
			r := hexRune(raw)
			raw = raw[4:]
			if utf16.IsSurrogate(r) {
				r = utf8.RuneError
				if len(raw) >= 6 && raw[0] == '\\' && raw[1] == 'u' {
					if pair := utf16.DecodeRune(hexRune(rest[1:]), hexRune(raw[2:])); pair != utf8.RuneError {
						r, raw = pair, raw[6:]
					}
				}
			}
			out.WriteRune(r)
		default: // the character itself
			out.WriteByte(c)
		}
	}
}

// hexRune decodes four hexadecimal digits.
func hexRune(digits string) (r rune) {
	for _, c := range []byte(digits[:4]) {
		switch {
		case c <= '9':
			r = r<<4 | rune(c-'0')
		default:
			r = r<<4 | rune(c&^0x20-'A'+10)
		}
	}
	return r
}

// appendText appends text as a JSON string. Unlike encoding/json it does not escape <, > and &,
// because users read the result.
func appendText(to []byte, text string) []byte {
	const digits = "0123456789abcdef"
	to = append(to, '"')
	for _, c := range []byte(strings.ToValidUTF8(text, "\uFFFD")) {
		switch {
		case c == '"' || c == '\\':
			to = append(to, '\\', c)
		case c == '\n':
			to = append(to, `\n`...)
		case c == '\r':
			to = append(to, `\r`...)
		case c == '\t':
			to = append(to, `\t`...)
		case c < ' ':
			to = append(to, `\u00`...)
			to = append(to, digits[c>>4], digits[c&15])
		default:
			to = append(to, c)
		}
	}
	return append(to, '"')
}
