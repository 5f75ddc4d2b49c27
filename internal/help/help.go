// Package help serves the manual at /help. It renders the repository's Markdown as web pages,
// searches it, and knows which section explains each view, kind and built-in alert.
//
// It does not hold the pages, which the root package registers, and it knows nothing of the node:
// every caller gets the same answer. Nothing is rendered or indexed before it is first requested.
package help

import (
	"io/fs"
	"net/http"
	"strings"
	"sync"
)

// registered is written once, before main begins.
var registered fs.FS

// Register supplies the manual's files, by their paths in the repository. Call it from an init
// function.
func Register(files fs.FS) { registered = files }

// Beside serves the manual at /help, and passes every other request to the console. In a program
// without a manual, it returns the console.
func Beside(console http.Handler) http.Handler {
	if registered == nil {
		return console
	}

	lazy := sync.OnceValue(func() *manual { return newManual(registered) })
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		address, below := strings.CutPrefix(r.URL.Path, "/help/")
		switch {
		case below:
			lazy().serve(w, r, address)
		case r.URL.Path == "/help":
			redirect(w, "help/"+searchSuffix(r.URL.Query().Get("q")))
		default:
			console.ServeHTTP(w, r)
		}
	})
}
