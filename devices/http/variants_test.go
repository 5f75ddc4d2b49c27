package http_test

import (
	"compress/gzip"
	"crypto/tls"
	"io"
	"log"
	nethttp "net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestSitesAsBrowsersSeeThem: cookies, compression that was not asked for, Accept and digest authentication.
func TestSitesAsBrowsersSeeThem(t *testing.T) {
	server := httptest.NewServer(nethttp.HandlerFunc(func(w nethttp.ResponseWriter, r *nethttp.Request) {
		switch _, noCookie := r.Cookie("sid"); {
		case r.Header.Get("Accept") == "":
			w.WriteHeader(nethttp.StatusNotAcceptable)
		case r.URL.Path == "/cookie" && noCookie != nil:
			nethttp.SetCookie(w, &nethttp.Cookie{Name: "sid", Value: "1"})
			nethttp.Redirect(w, r, "/cookie", nethttp.StatusFound)
		case r.URL.Path == "/gzip":
			w.Header().Set("Content-Encoding", "gzip")
			z := gzip.NewWriter(w)
			_, _ = io.WriteString(z, strings.Repeat("all is well ", 1000)+"the end")
			_ = z.Close()
		case r.URL.Path == "/digest" && !strings.HasPrefix(r.Header.Get("Authorization"), `Digest username="admin", realm="camera"`):
			w.Header().Set("WWW-Authenticate", `Digest realm="camera", nonce="1", qop="auth"`)
			w.WriteHeader(nethttp.StatusUnauthorized)
		}
	}))
	defer server.Close()
	check(t, []expectation{
		{"cookie", with(server.URL + "/cookie"), "ok", "", map[string]string{"status": `"200"`, "redirects": `"1"`}},
		{"gzip", with(server.URL+"/gzip", "body_contains", "the end"), "ok", "", nil},
		{"gzip beyond max_body", with(server.URL+"/gzip", "body_contains", "the end", "max_body", 1000), "failed", "not in the first", nil},
		{"digest", with(server.URL+"/digest", "username", "admin", "password", "secret"), "ok", "", nil},
		{"digest refused", with(server.URL+"/digest", "username", "guest", "password", "secret"), "failed", "401", nil},
	})
}

// TestLegacyTLS: old servers are refused with a hint, and work with the setting.
func TestLegacyTLS(t *testing.T) {
	for name, config := range map[string]*tls.Config{
		"RSA key exchange": {MaxVersion: tls.VersionTLS12, CipherSuites: []uint16{tls.TLS_RSA_WITH_AES_256_GCM_SHA384}},
		"TLS 1.0":          {MinVersion: tls.VersionTLS10, MaxVersion: tls.VersionTLS10},
	} {
		server := httptest.NewUnstartedServer(nethttp.HandlerFunc(func(nethttp.ResponseWriter, *nethttp.Request) {}))
		server.TLS, server.Config.ErrorLog = config, log.New(io.Discard, "", 0)
		server.StartTLS()
		check(t, []expectation{
			{name + " by default", with(server.URL, "insecure_skip_verify", true), "failed", "legacy_tls", nil},
			{name, with(server.URL, "insecure_skip_verify", true, "legacy_tls", true), "ok", "", nil},
		})
		server.Close()
	}
}
