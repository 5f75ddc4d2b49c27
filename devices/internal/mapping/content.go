package mapping

import (
	"bytes"
	"encoding/json"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/charset"
	"banyan/internal/text/lazyregexp"
	"banyan/model"
)

// MaxNumberBytes is the size of the widest binary number.
const MaxNumberBytes = 8

var (
	errBinary   = model.Errorf(model.KindInvalid, "the message is binary data, not text")
	errEncoding = model.Errorf(model.KindInvalid, "the message is binary, or has text that cannot be decoded; check the setting encoding")
	errEmpty    = model.Errorf(model.KindInvalid, "the message is empty")
	errNotJSON  = model.Errorf(model.KindInvalid, "the message is not valid JSON")
	errTooLarge = model.Errorf(model.KindInvalid, "the message is too large")
)

// Content is a payload, or one record of it. It is parsed as JSON at most once.
type Content struct {
	Payload  []byte
	Encoding charset.Encoding
	TooLarge bool    // the payload was dropped because of its size
	Opaque   bool    // the protocol says that it is binary, even if it looks like text
	Series   *Series // what the record is about, if its format says so

	siblings    *siblings // nil without a series
	placeholder bool      // it stands for a batch without records

	decoded     *string // see Text
	undecodable bool    // Text has replaced bytes of the payload, or of the payload that this is a record of

	parsed bool
	value  any
	err    error
}

// recordOf makes a record of a decoded JSON value.
func recordOf(value any) *Content {
	encoded, err := json.Marshal(value)
	return &Content{Payload: encoded, parsed: true, value: value, err: err}
}

func (c *Content) json() (any, error) {
	switch {
	case c.TooLarge:
		return nil, errTooLarge
	case c.Opaque:
		return nil, errBinary
	case !c.parsed:
		c.value, c.err = parseJSON(c.Text())
		c.parsed = true
	}
	return c.value, c.err
}

// IsJSON reports whether the payload is exactly one JSON value.
func (c *Content) IsJSON() bool {
	_, err := c.json()
	return err == nil
}

// text returns the payload as text, and false if it cannot be text.
func (c *Content) text() (string, bool) {
	text := c.Text()
	return text, !c.Opaque && !c.isDamaged(text) && !strings.ContainsRune(text, 0)
}

// Text returns the payload as UTF-8, without a byte order mark, padding or the terminator of a C string.
func (c *Content) Text() string {
	if c.decoded == nil {
		text, ok := charset.Decode(string(c.Payload), c.Encoding)
		if !ok {
			c.undecodable = true
			text = replacements.ReplaceAllString(text, "\uFFFD") // variables are named after keys in this form
		}
		c.decoded = new(strings.TrimSpace(strings.TrimRight(text, "\x00")))
	}
	return *c.decoded
}

var replacements = lazyregexp.New("\uFFFD+")

// isDamaged reports whether a part of the text has bytes that could not be decoded.
func (c *Content) isDamaged(part string) bool {
	return c.undecodable && strings.ContainsRune(part, utf8.RuneError)
}

// IsUndecodable reports whether the payload looks like text, but is not valid in its encoding.
func (c *Content) IsUndecodable() bool {
	return !strings.ContainsFunc(c.Text(), isControl) && c.undecodable && !c.Opaque
}

// notText explains why a payload cannot be read as text.
func (c *Content) notText() error {
	if c.IsUndecodable() {
		return errEncoding
	}
	return errBinary
}

// PlainText returns a payload of unknown type as text, and false if it may as well be binary.
func (c *Content) PlainText() (string, bool) {
	text, ok := c.text()
	return text, ok && !IsPadded(c.Payload) && !strings.ContainsFunc(text, isControl)
}

// isControl excludes white space, and the escape and separators that terminals and bar codes use.
func isControl(r rune) bool { return r < '\t' || r > '\r' && r < 0x1b }

// IsPadded reports whether a payload looks like a small little-endian integer. The bytes 32 00 are
// both the number 50 and the C string "2".
func IsPadded(payload []byte) bool {
	size := len(payload)
	isWord := size == 2 || size == 4 || size == MaxNumberBytes
	return isWord && len(bytes.TrimRight(payload, "\x00")) <= size/2
}
