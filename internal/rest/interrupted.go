package rest

import (
	"context"
	"errors"

	"banyan/model"
)

// Interrupted turns a cancellation that the client did not cause into an error of kind unavailable,
// so that a node that stops or fails over responds with 503 instead of 499. ctx is the request's
// context, which a stopping node cancels with such an error as the cause. Other errors are returned
// unchanged.
func Interrupted(ctx context.Context, err error) error {
	switch cause := context.Cause(ctx); {
	case err == nil || model.KindOf(err) != model.KindCanceled:
	case model.KindOf(cause) == model.KindUnavailable:
		return cause
	case cause == nil && errors.Is(err, context.Canceled): // a module stopped a moment before the API
		return &model.Error{Kind: model.KindUnavailable, Detail: "the request was interrupted", Remedy: "try again"}
	}
	return err
}
