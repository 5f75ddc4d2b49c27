package http_test

import (
	nethttp "net/http"
	"net/http/httptest"
	"testing"
	"time"

	"banyan/devices"
	"banyan/devices/devicetest"
	"banyan/devices/http"
)

func TestFirstExpiry(t *testing.T) {
	ca := devicetest.NewAuthority(t) // valid for 1000 hours
	site := func(left time.Duration, handler nethttp.Handler) string {
		server := httptest.NewUnstartedServer(handler)
		server.TLS = ca.Server(time.Now().Add(-time.Hour), time.Now().Add(left), "127.0.0.1")
		server.StartTLS()
		t.Cleanup(server.Close)
		return server.URL
	}
	signIn := site(2000*time.Hour, nethttp.HandlerFunc(func(nethttp.ResponseWriter, *nethttp.Request) {}))
	redirecting := site(48*time.Hour, nethttp.RedirectHandler(signIn, nethttp.StatusFound))

	for url, want := range map[string]float64{signIn: 1000, redirecting: 48} {
		polled := devicetest.Poll(t, http.Driver{}, with(url, "ca", ca.PEM))
		hours := func(name string) float64 {
			return time.Until(polled.Named(name).Value.Time().Std()).Round(time.Hour).Hours()
		}
		if first, last := hours("certificate_first_expiry"), hours("certificate_not_after"); first != want || last != 2000 {
			t.Errorf("%v and %v hours are left, want %v and 2000; %s", first, last, want, polled.Text)
		}
	}
}

func TestOnlySafeMethodsAreRepeated(t *testing.T) {
	for method, want := range map[string]bool{"GET": true, "HEAD": true, "POST": false, "PUT": false, "DELETE": false} {
		settings, err := devices.Resolve(devices.Complete(http.Driver{}.Schema()), with("http://127.0.0.1/", "method", method))
		if err != nil {
			t.Fatal(err)
		}
		if d, err := (http.Driver{}).Open(settings); err != nil || d.(devices.Repeatable).Repeatable() != want {
			t.Errorf("%s: %v, want %v", method, err, want)
		}
	}
}
