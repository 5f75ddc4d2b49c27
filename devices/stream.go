package devices

import (
	"context"
	"errors"
	"time"

	"banyan/internal/backoff"
	"banyan/internal/net/egress"
	"banyan/model"
)

// retryBackoff spaces the restarts of a failing stream, and the attempts to store a schema. For a
// stream it starts over after a run that lasted longer than Max.
var retryBackoff = backoff.Policy{First: time.Second, Max: time.Minute}

// errStreamSuspended ends a stream's run that was cancelled because the device is suspended.
var errStreamSuspended = errors.New("suspended")

// stream keeps a device's stream running until ctx ends or there is nothing more to stream. It
// pauses while the device is suspended.
func (l *instance) stream(ctx context.Context, s Streamer) {
	failures := 0
	for l.standBy(ctx, s) {
		began := time.Now()
		err, ended := l.streamOnce(ctx, s)
		if !ended || err == nil || ctx.Err() != nil {
			return
		}
		if errors.Is(err, errStreamSuspended) {
			continue
		}
		l.mu.Lock()
		if l.report.stream.none() {
			l.log.Warn("device stream failed", "path", l.pathText(), "error", err)
		}
		l.publishStreamFailed(classify(err))
		l.mu.Unlock()
		if time.Since(began) > retryBackoff.Max {
			failures = 0
		}
		failures++
		// The jitter comes from Config.Random, like all other randomness in the schedule.
		backoff.Sleep(ctx, time.Duration((0.5+l.polling.spread.random())*float64(retryBackoff.Exact(failures))))
	}
}

// streamOnce runs the stream once. ended is false if the run was abandoned or could not start; in
// both cases the instance is stopping.
func (l *instance) streamOnce(ctx context.Context, s Streamer) (err error, ended bool) {
	runCtx, cancel := context.WithCancel(context.WithValue(ctx, instanceKey{}, l))
	defer cancel()
	l.stopStream.Store(&cancel)
	defer l.stopStream.Store(nil)
	if l.suspended() != nil {
		return errStreamSuspended, true
	}
	defer l.streaming.Store(false)
	guard := &publishGuard{onFirstPublish: func() {
		l.streaming.Store(true)
		l.clearStreamFault()
	}}
	guard.awaitingFirst.Store(true)
	defer guard.setClosed(true)
	call, err := l.startCall(cancel, "stream", func() error {
		return s.Stream(egress.With(runCtx, l.egress), &guardedPublisher{guard: guard, to: l.sink})
	})
	if err != nil {
		return err, false
	}
	if !l.wait(runCtx, call) {
		guard.setClosed(true)
		select {
		case <-call.ended: // slow to stop for a suspension; the next run must wait for it
		case <-ctx.Done():
			return nil, false
		}
	}
	if runCtx.Err() != nil {
		return errStreamSuspended, true
	}
	return call.err, true
}

// IsStreaming reports whether a device's stream runs, and has published since it began. A driver with the
// trait Lossy publishes as soon as it listens.
func (m *Manager) IsStreaming(id model.ContextID) bool {
	l, err := m.instance(id)
	return err == nil && l.streaming.Load()
}
