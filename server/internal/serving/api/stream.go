package api

import (
	"context"
	"net/http"
	"sync"
	"time"

	"banyan/model"
	"banyan/server/internal/core/auth"
)

// authCheckInterval is how often a stream checks that its caller is still authenticated.
// finalWriteTimeout is how long an ended stream may take to send its error before it is cut off.
const (
	authCheckInterval = 250 * time.Millisecond
	finalWriteTimeout = 250 * time.Millisecond
)

// enterStream admits a stream within the limits. The returned context ends within half a second of
// the session ending, the token being removed or the user being disabled, whatever the stream is
// waiting for. Its cause is the error to return.
func (a *API) enterStream(ctx context.Context) (within context.Context, leave func(), err error) {
	if a.Streams.Add(1) > maxStreams {
		a.Streams.Add(-1)
		return ctx, nil, model.Errorf(model.KindExhausted, "%d streams are open, no more are allowed", maxStreams)
	}
	caller := auth.CallerOf(ctx)
	if err := a.node.Auth.Limits.AdmitStream(&caller); err != nil {
		a.Streams.Add(-1)
		return ctx, nil, err
	}
	within, end := context.WithCancelCause(ctx)
	var guard sync.WaitGroup
	guard.Go(func() { guardStream(within, &caller, end) })
	return within, func() {
		end(nil)
		guard.Wait()
		a.node.Auth.Limits.LeaveStream(&caller)
		a.Streams.Add(-1)
	}, nil
}

// EnterStream is enterStream for the services of other modules.
func (a *API) EnterStream(ctx context.Context) (within context.Context, leave func(), err error) {
	return a.enterStream(ctx)
}

// guardStream ends a stream once its caller is no longer authenticated.
func guardStream(ctx context.Context, caller *auth.Caller, end context.CancelCauseFunc) {
	if caller.Alive == nil {
		return
	}
	ticker := time.NewTicker(authCheckInterval)
	defer ticker.Stop()
	for {
		select {
		case <-ticker.C:
			if caller.Alive() {
				continue
			}
			// A client that does not read must not keep a blocked write open.
			if control, there := ctx.Value(responseControllerKey{}).(*http.ResponseController); there {
				_ = control.SetWriteDeadline(time.Now().Add(finalWriteTimeout)) // if this fails, the stream ends at its next write
			}
			end(errEnded())
			return
		case <-ctx.Done():
			return
		}
	}
}

func errEnded() error {
	return model.Errorf(model.KindUnauthenticated, "the session or the token has ended")
}

type responseControllerKey struct{}

// withResponseController puts the response's controller into the request's context, so that
// guardStream can abort a blocked write.
func withResponseController(w http.ResponseWriter, r *http.Request) *http.Request {
	return r.WithContext(context.WithValue(r.Context(), responseControllerKey{}, http.NewResponseController(w)))
}
