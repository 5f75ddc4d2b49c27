package server

import (
	"io"
	"net/http"
	"path/filepath"
	"testing"

	"banyan/internal/testing/needs"
	"banyan/server/internal/core/config"
)

// TestPlainHTTP: the loopback listener needs a token like the other, and refuses foreign host names.
func TestPlainHTTP(t *testing.T) {
	needs.Time(t)
	t.Parallel()
	dir := filepath.Join(t.TempDir(), "node")
	made, err := Init(t.Context(), dir, "berlin", []string{"127.0.0.1", "banyan.example"})
	if err != nil {
		t.Fatal(err)
	}
	n := runNodeWith(t, dir, made.Password, func(c *Config) { c.Listeners.HTTP = "127.0.0.1:0" })
	client := &http.Client{Transport: &http.Transport{}}
	defer client.CloseIdleConnections()
	for _, test := range []struct {
		host, token string
		want        int
	}{
		{n.HTTPAddress(), n.token, http.StatusOK},
		{"LOCALHOST:8080", n.token, http.StatusOK},
		{"[::1]:8080", n.token, http.StatusOK},
		{"banyan.example", n.token, http.StatusOK},
		{n.HTTPAddress(), "", http.StatusUnauthorized},
		{"rebound.example:8080", n.token, http.StatusMisdirectedRequest},
		{"127.0.0.1.rebound.example", n.token, http.StatusMisdirectedRequest},
	} {
		request, _ := http.NewRequestWithContext(t.Context(), http.MethodGet, "http://"+n.HTTPAddress()+"/metrics", nil)
		request.Host = test.host
		request.Header.Set("Authorization", "Bearer "+test.token)
		response, err := client.Do(request)
		if err != nil {
			t.Fatal(err)
		}
		_, _ = io.Copy(io.Discard, response.Body) // so that the connection stays open
		_ = response.Body.Close()
		if response.StatusCode != test.want {
			t.Errorf("host %s: %s, want %d", test.host, response.Status, test.want)
		}
	}
	if inside := n.listeners[config.DoorHTTP].Stats().Inside; inside == 0 {
		t.Error("an authenticated connection is still under the limits for unauthenticated ones")
	}
}

func TestPlainHTTPIsLoopbackOnly(t *testing.T) {
	t.Parallel()
	for address, allowed := range map[string]bool{
		"127.0.0.1:8080": true, "[::1]:0": true, "0.0.0.0:8080": false, ":8080": false, "localhost:8080": false, "192.0.2.1:80": false,
	} {
		_, err := ParseFile("node.yaml", []byte("name: a\ndata: .\nlisteners: {http: \""+address+"\"}"))
		if (err == nil) != allowed {
			t.Errorf("%s: %v", address, err)
		}
	}
}
