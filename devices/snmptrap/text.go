package snmptrap

import (
	"bytes"
	"unicode/utf8"

	"banyan/internal/text/charset"
)

// asText converts octets that are text to UTF-8 without terminating NULs, and returns others
// unchanged. Unless a MIB declares the object as text, octets that could be an address stay unchanged.
// decodable is false for text that is not valid in the encoding; its invalid bytes become U+FFFD.
func asText(octets []byte, o *object, encoding charset.Encoding) (_ []byte, decodable bool) {
	isUTF8 := encoding == charset.UTF8
	if o.binary() || isUTF8 && printable(octets) {
		return octets, true
	}
	declared := o.hint != ""
	text := bytes.TrimRight(octets, "\x00")
	shortAndPadded := len(text) < len(octets) && len(text) < 4
	shortCString := len(text) >= 2 && len(octets) == len(text)+1 && len(octets) != 4
	if !declared && shortAndPadded && !shortCString {
		return octets, true
	}

	mayBeAddress := !declared && (len(octets) == 4 || len(octets) == 6 || len(octets) == 16)
	if mayBeAddress {
		encoding = charset.UTF8 // only then is it unlikely to be valid by chance
	}
	decoded, ok := charset.Decode(text, encoding)
	likelyText := declared || !mayBeAddress && mostlyASCII(text)
	if !printable(decoded) || !ok && !likelyText {
		return octets, true
	}
	return decoded, ok
}

// mostlyASCII reports whether at most a third of the octets are beyond ASCII, and all of those are
// Latin-1 letters or unit signs.
func mostlyASCII(text []byte) bool {
	beyond := 0
	for _, c := range text {
		if c >= 0xc0 || c == '°' || c == 'µ' {
			beyond++
		} else if c >= utf8.RuneSelf {
			return false
		}
	}
	return 3*beyond <= len(text)
}
