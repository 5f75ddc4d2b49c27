package api

import (
	"errors"
	"io"
	"net/http"
	"testing"
	"testing/synctest"
	"time"
)

// TestSilentStreamLives: a request without a body has none to be waited for, so that the deadline for it cannot end what answers it, over HTTP/1.1 too.
func TestSilentStreamLives(t *testing.T) {
	synctest.Test(t, func(t *testing.T) {
		listener := newPipes()
		var lived error
		server := &http.Server{Handler: limitBody(http.HandlerFunc(func(w http.ResponseWriter, r *http.Request) {
			_ = http.NewResponseController(w).Flush()
			time.Sleep(10 * time.Minute)
			lived = r.Context().Err()
		}))}
		go func() { _ = server.Serve(listener) }()
		client := &http.Client{Transport: &http.Transport{DialContext: listener.dial}}
		response, err := client.Get("http://node/")
		if err != nil {
			t.Fatal(err)
		}
		if _, err := io.ReadAll(response.Body); err != nil || lived != nil {
			t.Errorf("%v, %v", err, lived)
		}
		_ = response.Body.Close()
		client.CloseIdleConnections()
		if err := server.Close(); err != nil && !errors.Is(err, io.EOF) {
			t.Error(err)
		}
	})
}
