package remotewrite

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"sync/atomic"
	"testing"
)

func TestRetryAfterPausesRequests(t *testing.T) {
	t.Parallel()
	var requests atomic.Int32
	store := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
		requests.Add(1)
		w.Header().Set("Retry-After", "600")
		w.WriteHeader(http.StatusTooManyRequests)
	}))
	defer store.Close()
	c, err := New(Config{URL: store.URL})
	if err != nil {
		t.Fatal(err)
	}
	for range 2 {
		if err := c.Write(t.Context(), nil); err == nil || errors.Is(err, ErrRejected) {
			t.Errorf("got %v, want an error that keeps the samples", err)
		}
	}
	if requests.Load() != 1 {
		t.Errorf("%d requests were sent, want 1", requests.Load())
	}
}
