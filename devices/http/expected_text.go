package http

import (
	"bytes"

	"golang.org/x/net/html/charset"
)

// matches reports whether a body has the expected text, as it is or in the encoding that it declares.
func (o *options) matches(body []byte, contentType string) bool {
	has := func(text []byte) bool {
		return bytes.Contains(text, []byte(o.contains)) && (o.pattern == nil || o.pattern.Match(text))
	}
	if has(body) {
		return true
	}

	encoding, _, _ := charset.DetermineEncoding(body, contentType)
	decoded, err := encoding.NewDecoder().Bytes(body)
	return err == nil && has(decoded)
}
