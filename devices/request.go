package devices

import (
	"context"
	"errors"
	"time"

	"banyan/internal/command"
	"banyan/internal/net/egress"
	"banyan/model"
)

// Poll is the result of an on-demand poll.
type Poll struct {
	Began model.Time // when the poll began; no value that it read is older
	Took  time.Duration
	Polls int64 // polls since the device was last started, including this one
}

// pollRequest is a request for a poll that starts after the request was made. All callers that arrive
// before the poll starts share one request.
type pollRequest struct {
	ended chan struct{} // closed when poll and err are valid

	// The instance's mu guards the fields below.
	callers int
	begun   bool
	cancel  context.CancelFunc // set once the poll runs only for these callers
	poll    Poll
	err     error
}

// pollNow requests a poll and waits for it. If the last caller gives up, the poll is skipped or
// cancelled.
func (l *instance) pollNow(ctx context.Context) (Poll, error) {
	if _, err := l.awaitDevice(ctx); err != nil {
		return Poll{}, err
	}
	l.mu.Lock()
	if l.stuck || l.stopping {
		defer l.mu.Unlock()
		if l.stopping {
			return Poll{}, l.failure("", model.KindUnavailable, "the device was stopped")
		}
		return Poll{}, l.errStuck()
	}
	if !l.report.suspension.none() {
		defer l.mu.Unlock()
		return Poll{}, l.errSuspended(l.report.suspension)
	}
	if l.pollRequest == nil {
		l.pollRequest = &pollRequest{ended: make(chan struct{})}
	}
	request := l.pollRequest
	request.callers++
	l.mu.Unlock()
	wake(l.wake)
	select {
	case <-request.ended:
		return request.poll, request.err
	case <-ctx.Done():
		return Poll{}, l.withdraw(ctx, request)
	}
}

// withdraw removes a caller whose ctx has ended from a poll request, and returns its error.
func (l *instance) withdraw(ctx context.Context, request *pollRequest) error {
	l.mu.Lock()
	defer l.mu.Unlock()
	request.callers--
	if request.callers == 0 {
		if l.pollRequest == request {
			l.pollRequest = nil
		}
		if request.cancel != nil {
			request.cancel()
		}
	}
	detail := "the device had not answered when the timeout expired"
	if !request.begun {
		detail = "the poll had not begun when the timeout expired: the node or the device is busy"
	}
	return l.failure("", model.KindOf(ctx.Err()), "%s", detail)
}

// cancellable lets the request's callers cancel their poll. It cancels it at once if all of them
// have already left.
func (l *instance) cancellable(t *pollRequest, cancel context.CancelFunc) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t.cancel = cancel
	if t.callers == 0 {
		cancel()
	}
}

// completeRequest completes a poll request, which may be nil. The caller holds mu.
func (l *instance) completeRequest(t *pollRequest, poll Poll, err error) {
	if t != nil {
		t.poll, t.err = poll, err
		close(t.ended)
	}
}

func (l *instance) errStuck() error {
	return l.failure("", model.KindUnavailable, "the device hangs: an earlier poll has not ended yet")
}

// callError prepares a driver's error for the caller. It adds the device's path, and gives a plain
// error the kind unavailable, because the text of an internal error is hidden from users.
func (l *instance) callError(err error) error {
	var known *model.Error
	switch {
	case err == nil:
		return nil
	case errors.As(err, &known) && known.Path == *l.path.Load():
		return err
	case errors.As(err, &known):
		return l.failure("", known.Kind, "%w", err)
	}
	return l.failure("", model.KindUnavailable, "the device failed: %w", err)
}

// defaultCallTimeout is the timeout of a call or write whose caller set no deadline. Without it, an
// unresponsive device would block the call forever.
const defaultCallTimeout = 30 * time.Second

// execute runs a call or a write on the device. It returns within the grace period after ctx ends.
func (l *instance) execute(ctx context.Context, to target, idempotent bool, work func(context.Context, Device, Publisher) error) error {
	if _, limited := ctx.Deadline(); !limited {
		var cancel context.CancelFunc
		ctx, cancel = context.WithTimeout(ctx, defaultCallTimeout)
		defer cancel()
	}
	if command.From(ctx) == nil {
		ctx = command.With(ctx, &command.Tracker{})
	}

	guard := &publishGuard{}
	if err := l.callDriver(ctx, to.String(), idempotent, guard, work); err != nil {
		guard.setClosed(true)
		return err
	}
	l.confirm(ctx, to, guard)
	return nil
}

// callDriver runs the driver's part of execute, and converts the way it ended to an error.
func (l *instance) callDriver(ctx context.Context, what string, idempotent bool, guard *publishGuard, work func(context.Context, Device, Publisher) error) error {
	device, err := l.awaitDevice(ctx)
	if err != nil {
		return err
	}
	l.mu.Lock()
	busy, unbound := len(l.driverCalls)-len(l.confirmations), l.unbound
	l.mu.Unlock()
	if unbound { // indexes in the bound schema no longer match the device's
		err := l.failure("", model.KindUnavailable, "the device's variables have changed, and the new ones could not be stored yet")
		err.Remedy = "check its " + VariableLastError + ", and call " + FunctionPollNow + " when the cause is fixed"
		return err
	}
	if busy >= maxDriverCalls {
		return l.failure("", model.KindExhausted, "%d calls are already running on the device", busy)
	}
	callCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	call, err := l.startCall(cancel, what, func() error {
		return work(egress.With(callCtx, l.egress), device, &guardedPublisher{guard: guard, to: l.sink})
	})
	if err != nil {
		return err
	}
	returned := l.wait(callCtx, call)
	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	case !returned && !idempotent && ctx.Err() == nil:
		return l.failure("", model.KindUnknownFate, "the device was stopped or restarted during the request: it may or may not have been done")
	case !returned && !idempotent:
		return l.failure("", model.KindUnknownFate, "the device hangs: it may or may not have been done")
	case !returned && ctx.Err() != nil:
		return l.failure("", model.KindOf(ctx.Err()), "the device hangs: the call did not end when it was cancelled")
	case !returned:
		return l.failure("", model.KindUnavailable, "the device was stopped")
	case call.err != nil && model.KindOf(call.err) == model.KindUnknownFate: // the driver knows that the request was sent
	case call.err != nil && ctx.Err() != nil:
		return l.failure("", model.KindOf(ctx.Err()), "the device had not answered when the timeout expired")
	case call.err != nil && callCtx.Err() != nil:
		return l.failure("", model.KindUnavailable, "the device was stopped")
	}
	return l.callError(call.err)
}
