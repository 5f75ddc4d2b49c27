package cli

import (
	"context"
	"errors"
	"time"

	"banyan/model"
	"banyan/proto/apiv1"
)

// ErrStreamDone ends a stream when --for or --count is reached.
var ErrStreamDone = errors.New("watched for long enough")

// Stream reads a stream until the user interrupts, period elapses, or read returns ErrStreamDone.
// --timeout limits the time until read calls begun.
func (c *Invocation) Stream(ctx context.Context, op string, period time.Duration, read func(ctx context.Context, client *Client, begun func()) error) error {
	target, err := c.Resolve()
	if err != nil {
		return err
	}
	client, err := c.Dial(target)
	if err != nil {
		return err
	}
	interrupted := ctx.Done()
	openCtx, stopOpen := client.Bound(ctx)
	defer stopOpen()
	// A stream cannot be retried after a login, so a unary request checks the session first.
	if _, err := Ask(openCtx, client, op, model.Address{}, client.Session.Who, &apiv1.WhoRequest{}); err != nil {
		return err
	}
	ctx, cancel := context.WithCancelCause(ctx)
	defer cancel(nil)
	if period > 0 {
		timer := time.AfterFunc(period, func() { cancel(ErrStreamDone) })
		defer timer.Stop()
	}
	// Until the stream has begun, the end of --timeout cancels it.
	disarmTimeout := context.AfterFunc(openCtx, func() { cancel(context.Cause(openCtx)) })
	err = read(ctx, client, func() { disarmTimeout() })
	select {
	case <-interrupted:
		return nil
	default:
	}
	if errors.Is(err, ErrStreamDone) || errors.Is(context.Cause(ctx), ErrStreamDone) {
		return nil
	}
	if err == nil {
		return &model.Error{Kind: model.KindUnavailable, Op: op, Detail: "the node ended the stream", Remedy: "try again"}
	}
	return client.Failure(ctx, op, model.Address{}, err)
}
