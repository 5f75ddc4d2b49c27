package devices

import (
	"context"
	"fmt"
	"runtime/debug"
	"time"

	"banyan/model"
)

// grace is how long a driver call may continue after its context ends before it is abandoned. It is
// long enough for a device that honours ctx to disconnect cleanly, and short enough to answer
// within half a second of the deadline.
const grace = 250 * time.Millisecond

// streamGrace is the grace period of a stream. It is longer because no caller waits for a stream,
// and what it has collected may have to be written to a slow disk. It is less than the default of
// Config.StopWithin.
const streamGrace = 2500 * time.Millisecond

// driverCall is one call into a driver. It runs in its own goroutine, so that a call that hangs blocks
// nobody.
type driverCall struct {
	what      string
	cancel    context.CancelFunc
	ended     chan struct{} // closed when the driver has returned
	err       error         // valid after ended
	abandoned bool          // the caller stopped waiting; guarded by the instance's mu
}

// startCall starts a driver call. It fails once the instance is stopping, because the instance then
// waits for the remaining calls.
func (l *instance) startCall(cancel context.CancelFunc, what string, work func() error) (*driverCall, error) {
	call := &driverCall{what: what, cancel: cancel, ended: make(chan struct{})}
	l.mu.Lock()
	defer l.mu.Unlock()
	if l.stopping {
		return nil, l.failure(what, model.KindUnavailable, "the device was stopped")
	}
	l.driverCalls[call] = struct{}{}
	l.calls.Go(func() {
		call.err = l.recovering(what, work)
		l.mu.Lock()
		delete(l.driverCalls, call)
		l.mu.Unlock()
		close(call.ended)
	})
	return call, nil
}

// wait returns true when the driver call has returned, or false if it is still running a grace
// period after ctx ended.
func (l *instance) wait(ctx context.Context, call *driverCall) bool {
	select {
	case <-call.ended:
		return true
	case <-ctx.Done():
	}
	limit := grace
	if call.what == "stream" {
		limit = streamGrace
	}
	timer := time.NewTimer(limit)
	defer timer.Stop()
	select {
	case <-call.ended:
		return true
	case <-timer.C:
	}
	l.mu.Lock()
	call.abandoned = true
	l.mu.Unlock()
	l.log.Warn("device call did not end when it was cancelled", "path", l.pathText(), "call", call.what)
	return false
}

// recovering turns a driver's panic into an error, so that a bug in one driver does not crash the
// node. It also removes the device's secrets from the driver's errors.
func (l *instance) recovering(what string, work func() error) (err error) {
	defer func() {
		if p := recover(); p != nil {
			l.log.Error("driver panicked", "path", l.pathText(), "kind", l.kind.name, "call", what, "panic", fmt.Sprint(p), "stack", string(debug.Stack()))
			err = model.Errorf(model.KindInternal, "the %s driver failed unexpectedly; the node's log has the details", l.kind.name)
		}
	}()
	return l.kind.redact(work(), l.settings)
}

// failure returns an error that has the device's path.
func (l *instance) failure(op string, kind model.ErrorKind, format string, args ...any) *model.Error {
	err := model.Errorf(kind, format, args...)
	err.Op, err.Path = op, *l.path.Load()
	return err
}

// pathText returns the device's current path, for messages.
func (l *instance) pathText() string { return l.path.Load().String() }
