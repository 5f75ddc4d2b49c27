package help

import (
	"context"
	"encoding/json"
	"net/http"
	"net/url"
	"strings"

	"banyan/internal/text/clip"
)

// policy allows a page its own files and its search form, and nothing else.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self'; font-src 'self'; " +
	"base-uri 'none'; form-action 'self'; frame-ancestors 'none'; require-trusted-types-for 'script'"

const (
	// maxQueryBytes and maxQueryWords bound the work of a search, which needs no login.
	maxQueryBytes = 200
	maxQueryWords = 12

	resultsOnPage    = 20
	resultsInPalette = 5
)

// serve answers a request for an address.
func (m *manual) serve(w http.ResponseWriter, r *http.Request, address string) {
	header := w.Header()
	header.Set("Cache-Control", "no-cache")
	header.Set("Content-Security-Policy", policy)
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("Referrer-Policy", "same-origin")
	header.Set("X-Content-Type-Options", "nosniff")

	query := clip.Prefix(strings.TrimSpace(r.URL.Query().Get("q")), maxQueryBytes)
	topic, isTopic := strings.CutPrefix(address, "topic/")
	resource, exists := m.resources[address]

	// A write fails only when the client has gone.
	switch {
	case address == "" && query != "":
		header.Set("Content-Type", typeHTML)
		_, _ = w.Write(m.renderResults(query, m.search(r.Context(), query, resultsOnPage)))
	case address == "search.json":
		header.Set("Content-Type", "application/json")
		_ = json.NewEncoder(w).Encode(map[string][]result{"results": m.search(r.Context(), query, resultsInPalette)})
	case isTopic:
		redirect(w, rootFrom(address)+sectionFor(topic))
	case exists:
		resource().ServeHTTP(w, r)
	default:
		header.Set("Content-Type", typeHTML)
		w.WriteHeader(http.StatusNotFound)
		_, _ = w.Write(renderNotFound(address))
	}
}

func (m *manual) search(ctx context.Context, query string, limit int) []result {
	m.searching.Lock()
	defer m.searching.Unlock()

	if ctx.Err() != nil {
		return nil // the client has sent a newer query, or gone
	}
	return m.index().search(query, limit)
}

// redirect keeps a location relative, which http.Redirect does not.
func redirect(w http.ResponseWriter, location string) {
	w.Header().Set("Location", location)
	w.WriteHeader(http.StatusFound)
}

// searchSuffix returns what follows /help/ in the URL of a search.
func searchSuffix(query string) string {
	if query == "" {
		return ""
	}
	return "?q=" + url.QueryEscape(clip.Prefix(query, maxQueryBytes))
}
