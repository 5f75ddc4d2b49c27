package pagerduty

import (
	"errors"
	"net/http"
	"net/http/httptest"
	"testing"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/notify/transport"
	"banyan/server/internal/core/jsonapi"
)

func TestBothAPIsWaitForTheResetOfARateLimit(t *testing.T) {
	for status, want := range map[int]time.Duration{http.StatusTooManyRequests: 40 * time.Second, http.StatusNotFound: 0} {
		server := httptest.NewServer(http.HandlerFunc(func(w http.ResponseWriter, _ *http.Request) {
			w.Header().Set("ratelimit-reset", "40")
			w.WriteHeader(status)
		}))
		t.Cleanup(server.Close)

		_, err := (&client{api: &jsonapi.Client{URL: server.URL, HTTP: server.Client()}}).acknowledgements(t.Context())
		if got := jsonapi.Failure(err).RetryAfter; got != want {
			t.Errorf("polling waits %s after HTTP %d", got, status)
		}

		settings := map[string]model.Value{transport.SettingURL: model.String(server.URL)}
		events, err := transport.NewEndpoint(func(name string) model.Value { return settings[name] }, "")
		if err != nil {
			t.Fatal(err)
		}
		_, err = events.Post(t.Context(), nil, nil)
		if refused, is := errors.AsType[*transport.Failure](err); !is || refused.RetryAfter != want {
			t.Errorf("after HTTP %d, sending gives %#v", status, err)
		}
	}
}
