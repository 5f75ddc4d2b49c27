// Package console serves the browser application. Its sources are in src; its build is committed in
// dist, already compressed, so that building the program needs no Node.js. The application uses the
// node's HTTP API like any other client, and this package knows nothing of the node.
package console

import (
	"embed"
	"io/fs"
	"net/http"
	"path"

	"banyan/internal/net/precompressed"
)

//go:embed dist
var dist embed.FS

// policy allows the page its own files and its own node, and nothing else: no inline script or
// style, no framing, and no markup from strings except Svelte's compiled templates. blob: images,
// which only the page's own scripts can make, are the drawings of plans.
const policy = "default-src 'none'; script-src 'self'; style-src 'self'; img-src 'self' blob:; font-src 'self'; " +
	"connect-src 'self'; base-uri 'none'; form-action 'none'; frame-ancestors 'none'; " +
	"require-trusted-types-for 'script'; trusted-types svelte-trusted-html"

// contentTypes is used in place of package mime, which depends on the host's mime.types.
var contentTypes = map[string]string{
	".css":   "text/css; charset=utf-8",
	".html":  "text/html; charset=utf-8",
	".js":    "text/javascript; charset=utf-8",
	".json":  "application/json",
	".svg":   "image/svg+xml",
	".txt":   "text/plain; charset=utf-8",
	".woff2": "font/woff2",
}

// Handler serves the page at / and its files below /console/assets/.
func Handler() http.Handler { return http.HandlerFunc(serve) }

func serve(w http.ResponseWriter, r *http.Request) {
	// An asset's name contains a hash of its content, so a browser may keep it forever.
	name, caching := r.URL.Path, "public, max-age=31536000, immutable"
	if name == "/" {
		name = "/index.html"
	}
	if ext := path.Ext(name); ext == ".html" || ext == ".txt" {
		caching = "no-cache"
	}
	contentType, known := contentTypes[path.Ext(name)]
	packed, err := fs.ReadFile(dist, "dist"+name+".gz")
	if err != nil || !known {
		http.NotFound(w, r)
		return
	}
	header := w.Header()
	header.Set("Content-Type", contentType)
	header.Set("Cache-Control", caching)
	header.Set("Content-Security-Policy", policy)
	header.Set("Cross-Origin-Opener-Policy", "same-origin")
	header.Set("Cross-Origin-Resource-Policy", "same-origin")
	header.Set("Referrer-Policy", "same-origin")
	header.Set("X-Content-Type-Options", "nosniff")
	precompressed.Write(w, r, packed)
}
