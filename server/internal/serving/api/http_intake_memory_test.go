package api

import (
	"bytes"
	"context"
	"errors"
	"io"
	"math"
	"net/http"
	"net/http/httptest"
	"testing"
	"testing/synctest"
	"time"
)

// admitBody returns the error that a handler gets for a body, after waiting for a second at most.
func admitBody(t *testing.T, i *intake, size int) (done func(), err error) {
	ctx, cancel := context.WithTimeout(t.Context(), time.Second)
	defer cancel()
	q := httptest.NewRequestWithContext(ctx, http.MethodPost, "/v1/events", bytes.NewReader(make([]byte, size)))
	done = i.admit(q)
	_, err = io.Copy(io.Discard, q.Body)
	return done, err
}

func TestLargeIngestsTakeTurnsWhileMemoryIsShort(t *testing.T) {
	const large = MaxBodyBytes + 1
	for name, c := range map[string]struct {
		limit, spare int64
		second       int
		want         error
	}{
		"no limit":              {math.MaxInt64, math.MaxInt64, large, nil},
		"both fit":              {256 << 20, 100 << 20, large, nil},
		"a small one":           {256 << 20, 0, 100_000, nil},
		"only one fits":         {256 << 20, 40 << 20, large, context.DeadlineExceeded},
		"too many large bodies": {128 << 20, 100 << 20, large, context.DeadlineExceeded},
	} {
		synctest.Test(t, func(t *testing.T) {
			i := newIntakeFor(c.limit, func() int64 { return c.spare })
			endFirst, err := admitBody(t, i, large)
			if err != nil {
				t.Fatalf("%s: the first request: %v", name, err)
			}
			endSecond, err := admitBody(t, i, c.second)
			if !errors.Is(err, c.want) {
				t.Errorf("%s: the second request got %v, want %v", name, err, c.want)
			}

			endSecond()
			endFirst()
			if _, err := admitBody(t, i, c.second); err != nil {
				t.Errorf("%s: the second request on its own: %v", name, err)
			}
		})
	}
}
