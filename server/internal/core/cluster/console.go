package cluster

import (
	"net"
	"net/http"
	"strings"
)

// Console tells the console's page where the members are, so that it can move to another one when
// its own is lost. Their host names are no secret: the API's certificate lists them.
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

// pageWriter lets the page connect to further URLs.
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
