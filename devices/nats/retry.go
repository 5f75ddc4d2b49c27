package nats

import (
	"context"
	"errors"
	"time"

	"github.com/nats-io/nats.go/jetstream"

	"banyan/devices/internal/consumer"
	"banyan/internal/backoff"
)

const (
	// Each attempt may take retryPause longer than the one before, so that slow links work too.
	firstAttempt = 2 * time.Second
	retryPause   = 250 * time.Millisecond

	codeTemporarilyUnavailable jetstream.ErrorCode = 10008
)

// retry repeats an idempotent request through an election, during which a cluster drops requests.
func retry[T any](ctx context.Context, request func(context.Context) (T, error)) (T, error) {
	ctx, cancel := context.WithTimeout(ctx, consumer.RequestTimeout)
	defer cancel()
	for limit := firstAttempt; ; {
		attempt, stop := context.WithTimeout(ctx, limit)
		answer, err := request(attempt)
		stop()

		refusal, refused := errors.AsType[*jetstream.APIError](err)
		switch {
		case errors.Is(err, context.DeadlineExceeded):
			limit += retryPause
		case !refused || refusal.ErrorCode != codeTemporarilyUnavailable:
			return answer, err
		}
		backoff.Sleep(ctx, retryPause)
		if ctx.Err() != nil {
			return answer, err
		}
	}
}
