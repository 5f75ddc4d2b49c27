package devices

import (
	"context"

	"banyan/internal/net/egress"
)

// Obligated is a Streamer that must carry out its Obligations even while it is suspended, because
// a parent that is down does not prove that the device is unreachable.
type Obligated interface {
	Streamer

	// StandBy runs in place of Stream during a suspension, until ctx ends. It must not publish readings
	// as good, since no poll would correct them.
	StandBy(ctx context.Context, publish Publisher) error
}

// standBy waits until the device is not suspended, and meanwhile runs StandBy if the device is
// Obligated. It returns false if ctx ends first.
func (l *instance) standBy(ctx context.Context, s Streamer) bool {
	obligated, able := s.(Obligated)
	if !able || l.suspended() == nil {
		return l.waitResumed(ctx)
	}

	runCtx, cancel := context.WithCancel(ctx)
	defer cancel()
	guard := &publishGuard{}
	defer guard.setClosed(true)
	call, err := l.startCall(cancel, "stream", func() error {
		return obligated.StandBy(egress.With(runCtx, l.egress), &guardedPublisher{guard: guard, to: l.sink})
	})
	if err != nil {
		return false
	}

	l.waitResumed(ctx)
	cancel()
	l.wait(runCtx, call)
	select {
	case <-call.ended: // the stream must not overlap it
		if call.err != nil {
			l.log.Warn("suspended device failed", "path", l.pathText(), "error", call.err)
		}
	case <-ctx.Done():
	}
	return ctx.Err() == nil
}
