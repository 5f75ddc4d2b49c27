package help

import (
	"bytes"
	"compress/gzip"
	"embed"
	"fmt"
	"hash/crc32"
	"io/fs"
	"net/http"
	"slices"
	"strconv"
	"sync"

	"banyan/internal/net/precompressed"
)

const typeHTML = "text/html; charset=utf-8"

//go:embed assets
var assets embed.FS

// resource is a response that is the same for every request.
type resource struct {
	contentType string
	body        []byte
	gzipped     bool
}

// assetsOf returns the style sheet, script, logo and font, by address.
func assetsOf(files fs.FS) map[string]func() resource {
	resources := map[string]func() resource{
		"help.js":  embedded(assets, "assets/help.js", "text/javascript; charset=utf-8"),
		"logo.svg": embedded(files, "console/src/frame/logo.svg", "image/svg+xml"),
		"help.css": sync.OnceValue(func() resource {
			tokens := contentOf(files, "console/src/styles/tokens.css")
			return compressed("text/css; charset=utf-8", slices.Concat(tokens, contentOf(assets, "assets/help.css")))
		}),
	}

	fonts, _ := fs.Glob(files, "console/dist/console/assets/*.woff2.gz") // the pattern is valid
	for _, font := range fonts {
		resources["inter.woff2"] = func() resource {
			return resource{contentType: "font/woff2", body: contentOf(files, font), gzipped: true}
		}
	}
	return resources
}

// embedded serves a file as it is, and keeps no copy of it on the heap.
func embedded(files fs.FS, file, contentType string) func() resource {
	return func() resource { return resource{contentType: contentType, body: contentOf(files, file)} }
}

func compressed(contentType string, content []byte) resource {
	var body bytes.Buffer
	w := gzip.NewWriter(&body)
	_, _ = w.Write(content) // writing to a buffer cannot fail
	_ = w.Close()
	return resource{contentType: contentType, body: bytes.Clone(body.Bytes()), gzipped: true}
}

// ServeHTTP lets a browser keep the resource, and ask whether an upgrade has changed it.
func (res resource) ServeHTTP(w http.ResponseWriter, r *http.Request) {
	tag := fmt.Sprintf(`W/"%08x"`, crc32.ChecksumIEEE(res.body))
	w.Header().Set("ETag", tag)
	w.Header().Set("Content-Type", res.contentType)

	switch {
	case r.Header.Get("If-None-Match") == tag:
		w.WriteHeader(http.StatusNotModified)
	case res.gzipped:
		precompressed.Write(w, r, res.body)
	default:
		w.Header().Set("Content-Length", strconv.Itoa(len(res.body)))
		_, _ = w.Write(res.body) // fails only when the client has gone
	}
}
