package help

import (
	"io/fs"
	"net/http"
	"strings"
)

// Topics is the table of topics.
var Topics = topics

// Serving serves other files than the registered ones, below /help/.
func Serving(files fs.FS) http.Handler {
	m := newManual(files)
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		m.serve(w, r, strings.TrimPrefix(r.URL.Path, "/help/"))
	})
}
