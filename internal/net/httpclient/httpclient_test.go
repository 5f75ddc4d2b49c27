package httpclient

import (
	"context"
	"crypto/tls"
	"crypto/x509"
	"encoding/pem"
	"fmt"
	"io"
	"log"
	"net/http"
	"net/http/httptest"
	"strings"
	"sync/atomic"
	"testing"
	"time"

	"banyan/internal/net/egress"
	"banyan/model"
)

func get(ctx context.Context, cfg Config, url string) (int, error) {
	request, err := http.NewRequestWithContext(ctx, http.MethodGet, url, nil)
	if err != nil {
		return 0, err
	}
	response, err := New(cfg).Do(request)
	if err != nil {
		return 0, WithoutURL(err)
	}
	return response.StatusCode, response.Body.Close()
}

func answering(t *testing.T, status int) (url string, requests *atomic.Int32) {
	requests = new(atomic.Int32)
	server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Location", "/elsewhere")
		w.WriteHeader(status)
	}))
	t.Cleanup(server.Close)
	return server.URL, requests
}

func TestCAAndClientCertificate(t *testing.T) {
	server := httptest.NewUnstartedServer(http.NotFoundHandler())
	server.TLS, server.Config.ErrorLog = &tls.Config{ClientAuth: tls.RequireAnyClientCert}, log.New(io.Discard, "", 0)
	server.StartTLS()
	defer server.Close()
	der, err := x509.MarshalPKCS8PrivateKey(server.TLS.Certificates[0].PrivateKey)
	if err != nil {
		t.Fatal(err)
	}
	certificate := string(pem.EncodeToMemory(&pem.Block{Type: "CERTIFICATE", Bytes: server.Certificate().Raw}))
	key := string(pem.EncodeToMemory(&pem.Block{Type: "PRIVATE KEY", Bytes: der}))
	for i, settings := range []TLS{
		{CA: certificate, Certificate: certificate, Key: key}, // the only one that works
		{CA: certificate},
		{Certificate: certificate, Key: key},
		{CA: certificate, Certificate: certificate, Key: key, ServerName: "other.invalid"},
	} {
		config, err := settings.Config()
		if err != nil {
			t.Fatal(err)
		}
		if _, err := get(t.Context(), Config{TLS: config}, server.URL); (err == nil) != (i == 0) {
			t.Errorf("settings %d: got %v", i, err)
		}
	}
	for want, settings := range map[string]TLS{"ca: ": {CA: "junk"}, "certificate: ": {Key: key}} {
		if _, err := settings.Config(); !strings.Contains(fmt.Sprint(err), want) {
			t.Errorf("got %v, want an error about %s", err, want)
		}
	}
}

func TestRedirectsAreNotFollowed(t *testing.T) {
	url, requests := answering(t, http.StatusFound)
	if status, err := get(t.Context(), Config{}, url); status != http.StatusFound || requests.Load() != 1 {
		t.Errorf("got %d, %v after %d requests", status, err, requests.Load())
	}
}

func TestProxyAndAllowList(t *testing.T) {
	target, direct := answering(t, http.StatusOK)
	proxyURL, proxied := answering(t, http.StatusAccepted)
	proxy, err := ParseProxy(proxyURL)
	if err != nil {
		t.Fatal(err)
	}
	onlyTarget, err := egress.Parse(strings.TrimPrefix(target, "http://"))
	if err != nil {
		t.Fatal(err)
	}
	if status, err := get(t.Context(), Config{Proxy: proxy}, target); status != http.StatusAccepted {
		t.Errorf("through the proxy: %d, %v", status, err)
	}
	restricted := egress.With(t.Context(), onlyTarget)
	if status, err := get(restricted, Config{}, target); status != http.StatusOK {
		t.Errorf("to a listed address: %d, %v", status, err)
	}
	if _, err := get(restricted, Config{}, proxyURL+"/secret"); model.KindOf(err) != model.KindDenied || strings.Contains(err.Error(), "secret") {
		t.Errorf("to an unlisted address: %v", err)
	}
	if _, err := get(restricted, Config{Proxy: proxy}, target); model.KindOf(err) != model.KindDenied {
		t.Errorf("through an unlisted proxy: %v", err)
	}
	if direct.Load() != 1 || proxied.Load() != 1 {
		t.Errorf("%d direct and %d proxied requests, want one each", direct.Load(), proxied.Load())
	}
	for _, text := range []string{"proxy:3128", "ftp://u:secret@proxy", "http://u:secret@", "http://u:secret@proxy:70000"} {
		if _, err := ParseProxy(text); err == nil || strings.Contains(err.Error(), "secret") {
			t.Errorf("%s: got %v", text, err)
		}
	}
}

func TestRetryAfter(t *testing.T) {
	now := time.Date(2026, 1, 1, 0, 0, 0, 0, time.UTC)
	for text, want := range map[string]time.Duration{
		"": 0, "soon": 0, "-3": 0, "NaN": 0, "7": 7 * time.Second, "0.5": time.Second / 2, "1e99": time.Hour,
		"Thu, 01 Jan 2026 00:02:00 GMT": 2 * time.Minute, "Wed, 31 Dec 2025 00:00:00 GMT": 0,
	} {
		if got := RetryAfter(http.Header{"Retry-After": {text}}, now); got != want {
			t.Errorf("%q: got %v, want %v", text, got, want)
		}
	}
}

func FuzzParseProxy(f *testing.F) {
	f.Add("socks5://user:password@proxy:1080")
	f.Fuzz(func(t *testing.T, text string) {
		if proxy, err := ParseProxy(text); (proxy == nil) == (err == nil) {
			t.Errorf("got a proxy: %v, and the error %v", proxy != nil, err)
		}
	})
}
