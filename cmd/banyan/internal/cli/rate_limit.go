package cli

import (
	"context"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/net/httpclient"

	"connectrpc.com/connect"
)

// RateLimitRetry retries rate-limited requests after the node's Retry-After, until the command's deadline.
// Listing a large tree is then slower, but does not fail halfway.
type RateLimitRetry struct{}

var _ connect.Interceptor = RateLimitRetry{}

// WrapUnary retries a request that was rate-limited, and therefore not executed.
func (RateLimitRetry) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		for {
			answer, err := next(ctx, request)
			wait := retryAfter(err)
			if wait == 0 {
				return answer, err
			}
			if !backoff.Sleep(ctx, wait) {
				return nil, err
			}
		}
	}
}

// retryAfter is the delay that the node asks for, or 0.
func retryAfter(err error) time.Duration {
	if connect.CodeOf(err) != connect.CodeResourceExhausted {
		return 0
	}
	refused, is := err.(*connect.Error) //nolint:errorlint // an interceptor gets it as it is
	if !is {
		return 0
	}
	if wait := httpclient.RetryAfter(refused.Meta(), time.Now()); wait <= time.Minute {
		return wait
	}
	return 0
}

// WrapStreamingClient does nothing: streams are not rate-limited.
func (RateLimitRetry) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler does nothing: this is a client.
func (RateLimitRetry) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return next
}
