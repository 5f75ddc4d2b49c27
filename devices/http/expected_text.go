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
	return has(body) || has(decoded(body, contentType))
}

// hasExcluded reports whether a body has the excluded text, as it is or in its declared encoding.
func (o *options) hasExcluded(body []byte, contentType string) bool {
	has := func(text []byte) bool { return bytes.Contains(text, []byte(o.excludes)) }
	return o.excludes != "" && (has(body) || has(decoded(body, contentType)))
}

// decoded returns a body in UTF-8, or as it is if that fails.
func decoded(body []byte, contentType string) []byte {
	encoding, _, _ := charset.DetermineEncoding(body, contentType)
	text, err := encoding.NewDecoder().Bytes(body)
	if err != nil {
		return body
	}
	return text
}
