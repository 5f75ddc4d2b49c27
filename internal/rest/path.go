package rest

import (
	"net/http"
	"net/url"
	"path"
	"strings"
)

// Prefix is the URL prefix of the REST API.
const Prefix = "/api/v1"

// treeResources are the resources whose URL ends with a path or an address of the tree.
var treeResources = map[string]bool{"contexts": true, "settings": true, "children": true, "export": true, "values": true, "history": true, "functions": true}

// canonical rewrites a request so that the tree path at the end of its URL is a single segment.
// These forms are equivalent:
//
//	/api/v1/contexts/devices/local       as typed, with one or two slashes before devices
//	/api/v1/contexts/%2Fdevices%2Flocal  as a client encodes "/devices/local"
//
// The leading slash is optional, and an empty path is the root. Nothing else is repaired: the
// model's parser refuses invalid paths. Escapes are decoded once. It returns false for a URL that
// net/http would redirect.
func canonical(r *http.Request) (*http.Request, bool) {
	escaped := r.URL.EscapedPath()
	rest, ours := strings.CutPrefix(escaped, Prefix+"/")
	resource, tail, deeper := strings.Cut(rest, "/")
	if !ours || !deeper || !treeResources[resource] {
		return r, escaped == path.Clean(escaped) || escaped == path.Clean(escaped)+"/"
	}
	decoded, err := url.PathUnescape(tail)
	if err != nil {
		return r, false // net/http has already refused such a URL
	}
	decoded = rooted(decoded)
	clone := new(http.Request)
	*clone = *r
	clone.URL = new(url.URL)
	*clone.URL = *r.URL
	base := Prefix + "/" + resource + "/"
	clone.URL.Path = base + decoded
	clone.URL.RawPath = base + url.PathEscape(decoded)
	return clone, true
}

// redirects reports whether net/http would redirect the request by appending a slash. That would
// address the root, so a client that forgot the path could change the root's settings.
func redirects(r *http.Request, pattern string) bool {
	return strings.HasSuffix(pattern, "...}") && !strings.Contains(strings.TrimPrefix(r.URL.EscapedPath(), Prefix+"/"), "/")
}

// rooted adds the leading slash of a tree path if it is missing.
func rooted(tail string) string {
	if strings.HasPrefix(tail, "/") {
		return tail
	}
	return "/" + tail
}

// router is a mux in which a trailing path parameter matches the rest of the URL. In the OpenAPI
// document it is an ordinary parameter.
type router struct{ *http.ServeMux }

// HandleFunc registers a route given in huma's syntax.
func (m router) HandleFunc(pattern string, handler func(http.ResponseWriter, *http.Request)) {
	if deeper, found := strings.CutSuffix(pattern, "}"); found {
		pattern = deeper + "...}"
	}
	m.ServeMux.HandleFunc(pattern, handler)
}

// routeName converts a mux pattern to its key in Routes.
func routeName(pattern string) string { return strings.Replace(pattern, "...}", "}", 1) }
