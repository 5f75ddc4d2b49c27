package http_test

import (
	"io"
	nethttp "net/http"
	"net/http/httptest"
	"strings"
	"testing"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/http"
)

func TestUnwantedTextsAndErrorPages(t *testing.T) {
	server := httptest.NewServer(nethttp.HandlerFunc(func(w nethttp.ResponseWriter, r *nethttp.Request) {
		page := func(status int, contentType, body string) {
			w.Header().Set("Content-Type", contentType)
			w.WriteHeader(status)
			_, _ = io.WriteString(w, body)
		}
		switch r.URL.Path {
		case "/":
			page(200, "text/html; charset=iso-8859-1", "<p>Shop: St\xf6rung")
		case "/html":
			page(503, "text/html", "<title>503</title><script>key = 1</script><h1>No\n\x1bdatabase</h1><!-- db1 --><p>Try later")
		case "/long":
			page(500, "application/json", strings.Repeat("ä", 200))
		case "/binary":
			page(500, "application/octet-stream", "core dump")
		case "/echo":
			page(403, "text/plain", strings.Repeat("x", 150)+" "+r.URL.Query().Get("key"))
		case "/away":
			nethttp.Redirect(w, r, "http://"+strings.Replace(r.Host, "127.0.0.1", "localhost", 1)+"/html", nethttp.StatusFound)
		}
	}))
	defer server.Close()
	quoting := func(path string, more ...any) devices.Settings {
		return with(server.URL+path, append(more, "quote_errors", true)...)
	}

	const unavailable = "the status is 503 Service Unavailable"
	for _, c := range []struct {
		settings devices.Settings
		want     string
	}{
		{with(server.URL, "body_excludes", "Error", "body_contains", "Shop"), ""},
		{with(server.URL, "body_excludes", "Störung", "body_contains", "Shop"), `the body contains "Störung"`},
		{with(server.URL, "body_excludes", "Error", "body_contains", "Cart"), "the expected text is not in the body of 16 bytes"},
		{with(server.URL, "body_excludes", "rung", "max_body", 8), "only the first 8 bytes of the body were searched for the unwanted text: raise max_body"},

		{with(server.URL + "/html"), unavailable},
		{quoting("/html"), unavailable + `, and the page says "No database Try later"`},
		{quoting("/html", "expected_status", "503"), ""},
		{quoting("/html", "username", "alice"), unavailable},
		{quoting("/html", "secret_headers", "X-Key: swordfish"), unavailable},
		{quoting("/away"), unavailable},
		{quoting("/", "expected_status", "404"), "the status is 200 OK"},
		{quoting("/binary"), "the status is 500 Internal Server Error"},
		{quoting("/long"), `the status is 500 Internal Server Error, and the page says "` + strings.Repeat("ä", 80) + `..."`},
		{quoting("/echo?key=swordfish-and-chips"), `the status is 403 Forbidden, and the page says "` + strings.Repeat("x", 150) + ` ***"`},
	} {
		p := devicetest.Poll(t, http.Driver{}, c.settings)
		if p.Text != c.want {
			t.Errorf("%v: got %q, want %q", c.settings, p.Text, c.want)
		}
	}
}
