package http

import (
	"bytes"
	"cmp"
	"mime"
	"strings"
	"unicode/utf8"

	"banyan/internal/text/charset"
	"banyan/internal/text/lazyregexp"
)

// page is a body with its text.
type page struct {
	body, text  []byte
	undecodable bool // text has U+FFFD for bytes that are not valid in the encoding
}

// pageOf decodes a body by the setting encoding, or if that is UTF-8 by what the response declares.
func (o *options) pageOf(body []byte, contentType string) page {
	text, ok := charset.Decode(body, cmp.Or(o.encoding, declaredEncoding(body, contentType)))
	return page{body: body, text: text, undecodable: !ok}
}

// metaCharset matches both forms of the declaration, which HTML allows in the first metaBytes of a page.
var metaCharset = lazyregexp.New(`(?i)<meta\s[^>]*charset\s*=\s*["']?\s*([\w:.-]+)`)

const metaBytes = 1024

// declaredEncoding returns the encoding that the header or a meta element names, or else UTF-8.
func declaredEncoding(body []byte, contentType string) charset.Encoding {
	_, parameters, _ := mime.ParseMediaType(contentType)
	if e, err := charset.Named(parameters["charset"]); err == nil && parameters["charset"] != "" {
		return e
	}

	found := metaCharset.FindStringSubmatch(string(body[:min(len(body), metaBytes)]))
	if found == nil || strings.HasPrefix(strings.ToLower(found[1]), "utf-16") { // then it could not have been found
		return charset.UTF8
	}
	e, _ := charset.Named(found[1]) // an unknown name declares nothing
	return e
}

// matches reports whether a page has the expected text, in its bytes or in its text.
func (o *options) matches(p page) bool {
	has := func(text []byte) bool {
		return bytes.Contains(text, []byte(o.contains)) && (o.pattern == nil || o.pattern.Match(text))
	}
	return has(p.body) || has(p.text)
}

// hasExcluded reports whether a page has the excluded text, in its bytes or in its text.
func (o *options) hasExcluded(p page) bool {
	return o.excludes != "" && (bytes.Contains(p.body, []byte(o.excludes)) || bytes.Contains(p.text, []byte(o.excludes)))
}

// mayHide reports whether a text that was not found may be among the bytes that cannot be decoded.
func (p page) mayHide(text string) bool {
	return p.undecodable && strings.ContainsFunc(text, func(r rune) bool { return r >= utf8.RuneSelf })
}
