package cluster

import (
	"net"
	"net/http"
	"strings"
)

// Console wraps the console's handler to add the members' addresses to its page, so that the page
// can switch to another member when its own fails. The host names are not secret: the API's
// certificate lists them.
func (c *Cluster) Console(files http.Handler) http.Handler {
	if files == nil || c.cfg.Term == nil {
		return files
	}
	return http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
		if r.URL.Path != "/" {
			files.ServeHTTP(w, r)
			return
		}
		page := &pageWriter{ResponseWriter: w}
		for _, m := range c.cfg.Term.Members() {
			if m.Leaving {
				continue
			}
			w.Header().Add("Link", "<https://"+m.API+`/>; rel="alternate"`)
			// A content security policy cannot name an IPv6 address.
			if host, _, _ := net.SplitHostPort(m.API); !strings.Contains(host, ":") {
				page.sources += " https://" + m.API + "/healthz"
			}
		}
		files.ServeHTTP(page, r)
	})
}

// pageWriter adds URLs to the connect-src directive of the page's content security policy.
type pageWriter struct {
	http.ResponseWriter
	sources string
}

// Write amends the policy before the first byte.
func (w *pageWriter) Write(p []byte) (int, error) {
	const header, directive = "Content-Security-Policy", "connect-src 'self'"
	if policy := w.Header().Get(header); policy != "" && w.sources != "" {
		w.Header().Set(header, strings.Replace(policy, directive, directive+w.sources, 1))
		w.sources = ""
	}
	return w.ResponseWriter.Write(p)
}
