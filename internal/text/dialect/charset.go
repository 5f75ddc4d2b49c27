package dialect

import (
	"fmt"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"
	"golang.org/x/text/encoding/ianaindex"
)

// Charset converts log text to UTF-8. The zero value detects the encoding automatically.
type Charset struct {
	name     string
	encoding encoding.Encoding
}

// Canonical names of the encodings that callers tell apart.
const (
	UTF8    = "utf-8"
	UTF16LE = "utf-16le"
	UTF16BE = "utf-16be"
)

// maxDecoded keeps a converted text, together with its raw bytes, within the size of an event.
const maxDecoded = 160 << 10

// CharsetNamed finds an encoding by its WHATWG label or IANA name; "" and "auto" are automatic.
func CharsetNamed(name string) (Charset, error) {
	if name == "" || strings.EqualFold(name, "auto") {
		return Charset{}, nil
	}
	for _, label := range []string{name, strings.ReplaceAll(name, "-", "")} { // latin-1, utf-8
		if e, err := htmlindex.Get(label); err == nil && e != encoding.Replacement {
			canonical, err := htmlindex.Name(e)
			return Charset{canonical, e}, err
		}
	}
	if e, _ := ianaindex.IANA.Encoding(name); e != nil {
		if table, ok := e.(*charmap.Charmap); ok && table.DecodeByte('A') == 'A' { // DOS code pages
			return Charset{strings.ToLower(name), e}, nil
		}
	}
	return Charset{}, fmt.Errorf("%.40q is not a known encoding: use auto, or a name like utf-8, windows-1252, shift_jis or gbk", name)
}

// Name is the canonical name, or "" for the automatic charset.
func (c Charset) Name() string { return c.name }

// Decode returns text as UTF-8; text that needs no conversion is not copied. sure is false if bytes
// were replaced by U+FFFD, or if automatic detection fell back to Windows-1252. That fallback is
// only for text that looks Western: no valid multi-byte character, and no long run of high bytes.
func (c Charset) Decode(text string) (decoded string, sure bool) {
	from, sure := c.encoding, true
	switch {
	case c.name == "" || c.name == UTF8:
		if utf8.ValidString(text) {
			return text, true
		}
		if c.name == UTF8 || !looksWestern(text) {
			return strings.ToValidUTF8(text, "\uFFFD"), false
		}
		from, sure = charmap.Windows1252, false
	case c.name != UTF16LE && c.name != UTF16BE && isPlainASCII(text):
		return text, true
	}
	decoded, err := from.NewDecoder().String(text)
	if err != nil || len(decoded) > maxDecoded {
		return strings.ToValidUTF8(text, "\uFFFD"), false
	}
	return decoded, sure && !strings.Contains(decoded, "\uFFFD")
}

// isPlainASCII reports whether text is ASCII without ESC. ISO-2022-JP uses ESC to switch to other
// characters that are written in ASCII bytes.
func isPlainASCII(text string) bool {
	for i := range len(text) {
		if text[i] >= utf8.RuneSelf || text[i] == 0x1b {
			return false
		}
	}
	return true
}

// looksWestern reports whether invalid UTF-8 is plausibly Windows-1252. Cyrillic and East Asian
// encodings have long runs of high bytes; damaged UTF-8 has intact characters beside the damage.
func looksWestern(text string) bool {
	run := 0
	for i := 0; i < len(text); i++ {
		if text[i] < utf8.RuneSelf {
			run = 0
			continue
		}
		_, size := utf8.DecodeRuneInString(text[i:])
		undefined := charmap.Windows1252.DecodeByte(text[i]) == utf8.RuneError
		run++
		binary := undefined || text[i] == 0xff // ÿ is far rarer than binary data
		if run > 3 || size > 1 || binary {
			return false
		}
	}
	return true
}
