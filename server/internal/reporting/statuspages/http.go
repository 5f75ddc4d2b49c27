package statuspages

import (
	"bytes"
	"crypto/sha256"
	_ "embed" // for the template and its style sheet
	"encoding/base64"
	"html/template"
	"net/http"
	"strconv"
	"strings"

	"banyan/model"
)

var (
	//go:embed page.html
	pageText string
	//go:embed page.css
	style string

	pageTemplate = template.Must(template.New("page").Funcs(template.FuncMap{
		"style": func() template.CSS { return template.CSS(style) }, //nolint:gosec // it is a file of this package
	}).Parse(pageText))

	styleHash = sha256.Sum256([]byte(style))
)

// headers are sent with every response. They forbid caching, so that an unpublished page disappears
// everywhere.
var headers = map[string]string{
	"Content-Security-Policy": "default-src 'none'; style-src 'sha256-" + base64.StdEncoding.EncodeToString(styleHash[:]) +
		"'; img-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'",
	"Cache-Control":          "no-store",
	"Referrer-Policy":        "no-referrer",
	"X-Content-Type-Options": "nosniff",
	"X-Robots-Tag":           "noindex",
}

// refreshSeconds is how often a browser loads the page again, which needs no script.
const refreshSeconds = "30"

func render(v *view) ([]byte, error) {
	var out bytes.Buffer
	err := pageTemplate.Execute(&out, v)
	return out.Bytes(), err
}

// ServeHTTP serves a published page, or its logo for the query "logo". The page therefore contains no
// absolute URL, and works at any address that a proxy gives it. Unpublished and unknown pages get
// the same response.
func (s *Service) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	for name, value := range headers {
		w.Header().Set(name, value)
	}
	if !s.admits(r.RemoteAddr) {
		w.Header().Set("Retry-After", "1")
		refuse(w, http.StatusTooManyRequests)
		return
	}
	page, isPublished := s.publishedAt(r.URL.Path)
	if reads := r.Method == http.MethodGet || r.Method == http.MethodHead; !reads || !isPublished {
		refuse(w, http.StatusNotFound)
		return
	}

	rendered, err := s.renderingOf(page.Path)
	wantsLogo := r.URL.RawQuery == "logo"
	switch {
	case model.KindOf(err) == model.KindNotFound, err == nil && wantsLogo && rendered.logo == nil:
		refuse(w, http.StatusNotFound)
	case err != nil:
		s.cfg.Log.Debug("a status page cannot be rendered", "path", page.Path, "error", err)
		refuse(w, http.StatusServiceUnavailable)
	case wantsLogo:
		send(w, "image/png", rendered.logo)
	default:
		sendPage(w, r, rendered)
	}
}

func sendPage(w http.ResponseWriter, r *http.Request, rendered *rendering) {
	w.Header().Set("Refresh", refreshSeconds)
	w.Header().Set("Vary", "Accept-Encoding")
	content := rendered.html
	if acceptsGzip(r.Header.Get("Accept-Encoding")) {
		w.Header().Set("Content-Encoding", "gzip")
		content = rendered.gzipped
	}
	send(w, "text/html; charset=utf-8", content)
}

// acceptsGzip reports whether a header names gzip without a weight, which could be 0.
func acceptsGzip(header string) bool {
	for coding := range strings.SplitSeq(header, ",") {
		if strings.TrimSpace(coding) == "gzip" {
			return true
		}
	}
	return false
}

func send(w http.ResponseWriter, mediaType string, content []byte) {
	w.Header().Set("Content-Type", mediaType)
	w.Header().Set("Content-Length", strconv.Itoa(len(content)))
	_, _ = w.Write(content) // the visitor may have left
}

// refuse answers with nothing but the name of a status.
func refuse(w http.ResponseWriter, status int) {
	if status != http.StatusNotFound {
		w.Header().Set("Refresh", refreshSeconds) // a page that is open in a browser retries by itself
	}
	http.Error(w, http.StatusText(status), status)
}
