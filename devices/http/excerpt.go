package http

import (
	"bytes"
	"mime"
	"net/http"
	"slices"
	"strings"
	"unicode"

	"golang.org/x/net/html"

	"banyan/devices"
	"banyan/internal/text/clip"
)

// maxExcerpt limits the quote from an error page, in bytes.
const maxExcerpt = 160

// quotesPage reports whether an error message may quote the response. Only error pages from the
// device's own host are quoted, so that nobody can use expected_status or a redirect to read other
// pages through the node.
func (o *options) quotesPage(response *http.Response) bool {
	isError := response.StatusCode >= http.StatusBadRequest && !o.isExpected(response.StatusCode)
	return o.quoteErrors && isError && strings.EqualFold(response.Request.URL.Hostname(), o.url.Hostname())
}

// excerpt returns the beginning of a page's text as one line, to be appended to an error, or "".
func (o *options) excerpt(body []byte, contentType string) string {
	var text string
	media, _, _ := mime.ParseMediaType(contentType) // an invalid one is not quoted
	switch {
	case media == "text/html":
		text = visibleText(body)
	case media == "text/plain", strings.HasSuffix(media, "json"):
		text = string(body)
	}

	// An alert reaches users who cannot see the URL, whose query may hold a token.
	hidden := devices.Redactor{o.url.RawQuery}
	for _, values := range o.url.Query() {
		hidden = append(hidden, values...)
	}
	isSeparator := func(r rune) bool { return unicode.IsSpace(r) || !unicode.IsPrint(r) }
	line := strings.Join(strings.FieldsFunc(strings.ToValidUTF8(hidden.Text(text), ""), isSeparator), " ")

	switch {
	case line == "":
		return ""
	case len(line) > maxExcerpt:
		line = clip.Prefix(line, maxExcerpt) + "..."
	}
	return `, and the page says "` + line + `"`
}

// visibleText returns the text of a page without its markup, title, scripts and styles.
func visibleText(page []byte) string {
	var text strings.Builder
	tokens := html.NewTokenizer(bytes.NewReader(page))
	hidden := false
	for {
		token := tokens.Next()
		switch {
		case token == html.ErrorToken:
			return text.String()
		case token == html.TextToken && !hidden:
			text.Write(tokens.Text())
			text.WriteByte(' ')
		}
		name, _ := tokens.TagName()
		hidden = token == html.StartTagToken && slices.Contains([]string{"title", "script", "style", "noscript"}, string(name))
	}
}
