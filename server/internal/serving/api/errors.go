package api

import (
	"context"
	"errors"
	"math"
	"strconv"

	"banyan/internal/rest"
	"banyan/model"
	"banyan/proto"
	"banyan/server/internal/core/auth"

	"connectrpc.com/connect"
	"github.com/hashicorp/go-hclog"
)

// errorInterceptor converts every handler's error to an API error.
type errorInterceptor struct{ log hclog.Logger }

var _ connect.Interceptor = errorInterceptor{}

// WrapUnary converts the error of a unary call.
func (e errorInterceptor) WrapUnary(next connect.UnaryFunc) connect.UnaryFunc {
	return func(ctx context.Context, request connect.AnyRequest) (connect.AnyResponse, error) {
		response, err := next(ctx, request)
		return response, toAPI(e.log, rest.Interrupted(ctx, err))
	}
}

// WrapStreamingClient does nothing: this is a server.
func (e errorInterceptor) WrapStreamingClient(next connect.StreamingClientFunc) connect.StreamingClientFunc {
	return next
}

// WrapStreamingHandler converts the error that ends a stream.
func (e errorInterceptor) WrapStreamingHandler(next connect.StreamingHandlerFunc) connect.StreamingHandlerFunc {
	return func(ctx context.Context, conn connect.StreamingHandlerConn) error {
		err := next(ctx, conn)
		if cause := context.Cause(ctx); err != nil && model.KindOf(cause) == model.KindUnavailable { // the node is stopping
			err = cause
		}
		return toAPI(e.log, rest.Interrupted(ctx, err))
	}
}

func (a *API) apiError(err error) error { return toAPI(a.log, err) }

// toAPI converts an error to the code of its kind, with its wire form as a detail. The text of an
// internal error goes only to the log.
func toAPI(log hclog.Logger, err error) error {
	if err == nil {
		return nil
	}
	if _, ok := errors.AsType[*connect.Error](err); ok {
		return err
	}
	wire := proto.FromError(err)
	if model.ErrorKind(wire.GetKind()) == model.KindInternal {
		log.Error("a request failed", "error", err)
	}
	out := connect.NewError(connect.Code(proto.Code(err)), errors.New(proto.ToError(wire).Error()))
	if detail, failed := connect.NewErrorDetail(wire); failed == nil {
		out.AddDetail(detail)
	}
	if seconds := retryAfter(err); seconds != "" {
		out.Meta().Set("Retry-After", seconds)
	}
	return out
}

// retryAfter returns an error's Retry-After header in whole seconds, or "" if it has none.
func retryAfter(err error) string {
	var tooMany auth.TooMany
	if !errors.As(err, &tooMany) {
		return ""
	}
	return strconv.Itoa(max(1, int(math.Ceil(tooMany.After.Seconds()))))
}
