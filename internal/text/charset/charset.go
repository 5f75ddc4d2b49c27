// Package charset turns bytes into UTF-8 text, for imports and for drivers. A byte order mark decides, or
// else the named encoding, or else UTF-8. It detects nothing and has no fallback.
package charset

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
	"golang.org/x/text/encoding/unicode"
	"golang.org/x/text/transform"
)

// Encoding is a character encoding. The zero value is UTF-8.
type Encoding struct {
	name  string
	codec encoding.Encoding // nil for UTF-8
}

// UTF8 is the encoding of text for which none is named.
var UTF8 Encoding

// Named finds an encoding by its WHATWG label, or a DOS code page by its IANA name. "" and "auto" are UTF-8.
func Named(name string) (Encoding, error) {
	name = strings.ToLower(strings.TrimSpace(name))
	for _, label := range []string{name, strings.ReplaceAll(name, "-", "")} { // latin-1 is spelled latin1
		switch e, err := htmlindex.Get(label); {
		case e == unicode.UTF8, label == "", label == "auto":
			return UTF8, nil
		case err == nil && e != encoding.Replacement:
			canonical, err := htmlindex.Name(e)
			return Encoding{canonical, e}, err
		}
	}

	e, _ := ianaindex.IANA.Encoding(name) // nil if it is unknown
	if table, is := e.(*charmap.Charmap); is && table.DecodeByte('A') == 'A' {
		return Encoding{name, e}, nil
	}
	return UTF8, fmt.Errorf("%.40q is not a known encoding: use a name like utf-8, windows-1252, windows-1251, shift_jis or gbk", name)
}

// Name returns the canonical name, such as utf-8, utf-16le or windows-1252.
func (e Encoding) Name() string {
	if e.codec == nil {
		return "utf-8"
	}
	return e.name
}

// Decode returns bytes as valid UTF-8 without a byte order mark. ok is false if some of them are not
// valid in their encoding; each of those becomes U+FFFD. Text that is already UTF-8 is not copied.
func Decode[T string | []byte](raw T, e Encoding) (text T, ok bool) {
	if rest := WithoutMark(raw); len(rest) < len(raw) {
		raw, e = rest, UTF8
	}
	if e.codec == nil && utf8.Valid([]byte(raw)) {
		return raw, true
	}

	if e.codec == nil {
		e.codec = unicode.UTF8
	}
	decoded, _, err := transform.String(unicode.BOMOverride(e.codec.NewDecoder()), string(raw))
	return T(strings.ToValidUTF8(decoded, "\uFFFD")), err == nil && !strings.ContainsRune(decoded, utf8.RuneError)
}

// WithoutMark is for a format that is always UTF-8, and whose parser rejects each invalid record by itself.
func WithoutMark[T string | []byte](raw T) T {
	const mark = "\uFEFF"
	if len(raw) >= len(mark) && string(raw[:len(mark)]) == mark {
		return raw[len(mark):]
	}
	return raw
}

// Encode converts text for writing it to a device. It fails if the encoding lacks one of its characters.
func (e Encoding) Encode(text string) (string, error) {
	if e.codec == nil {
		return text, nil
	}
	return e.codec.NewEncoder().String(text)
}
