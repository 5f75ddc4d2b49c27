package snmptrap

import (
	"bytes"
	"strings"
	"unicode/utf8"

	"golang.org/x/text/encoding"
	"golang.org/x/text/encoding/charmap"
	"golang.org/x/text/encoding/htmlindex"

	"banyan/devices"
)

// charsetOf returns the encoding that the setting names, or nil for auto.
func charsetOf(name string) (encoding.Encoding, error) {
	if name == "" || name == "auto" {
		return nil, nil
	}
	e, err := htmlindex.Get(name)
	if canonical, _ := htmlindex.Name(e); err != nil || canonical == "replacement" || strings.HasPrefix(canonical, "utf-16") {
		return nil, devices.BadSetting("encoding", "%.40q is not supported: use auto, or a name like gbk, big5, shift_jis, euc-kr, windows-1251", name)
	}
	return e, nil
}

// asText converts octets that are text to UTF-8 without terminating NULs, and returns others
// unchanged. Unless a MIB declares the object as text, octets that could be an address stay unchanged.
func asText(octets []byte, o *object, charset encoding.Encoding) []byte {
	if o.binary() || charset == nil && printable(octets) {
		return octets
	}
	declared := o.hint != ""
	text := bytes.TrimRight(octets, "\x00")
	shortAndPadded := len(text) < len(octets) && len(text) < 4
	shortCString := len(text) >= 2 && len(octets) == len(text)+1 && len(octets) != 4
	if !declared && shortAndPadded && !shortCString {
		return octets
	}
	addressSized := len(octets) == 4 || len(octets) == 6 || len(octets) == 16
	likelyText := func() bool { return declared || !addressSized && mostlyASCII(text) }
	switch {
	case charset != nil && (declared || !addressSized):
	case utf8.Valid(text):
		charset = encoding.Nop
	case charset == nil && likelyText():
		charset = charmap.Windows1252 // Latin-1, with letters in place of its control characters
	default:
		return octets
	}
	if decoded, err := charset.NewDecoder().Bytes(text); err == nil && printable(decoded) {
		return decoded
	}
	return octets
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
