package api

import (
	"context"
	"errors"
	"io"
	"net/http"
	"net/http/httptest"
	"strings"
	"testing"
)

// TestNothingIsConfirmedThatHadNoTurn: who waits when the node stops is asked to come again.
func TestNothingIsConfirmedThatHadNoTurn(t *testing.T) {
	in := newIntake()
	for range MostIngests {
		in.slots <- struct{}{}
	}
	ctx, cancel := context.WithCancel(t.Context())
	cancel()
	q := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/events", strings.NewReader("{}"))
	defer in.admit(q)()
	if _, err := io.ReadAll(q.Body); !errors.Is(err, context.Canceled) {
		t.Error(err)
	}
}
