package devices

import (
	"context"

	"banyan/model"
)

// updateSuspension suspends or resumes the device according to its parent's state. Only the scheduler calls it.
func (l *instance) updateSuspension() (suspended bool) {
	suspension := l.polling.dependencies.suspension(l.id)
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &l.report
	switch {
	case suspension.none() && r.suspension.none():
		return false
	case suspension.none():
		l.log.Debug("device is polled again", "path", l.pathText())
		// Results from before the suspension are out of date, so treat the device as not yet
		// polled.
		r.suspension = fault{}
		r.poll = fault{}
		r.began = false
		r.answering = false
		r.halfway = false
		close(l.resumed)
		l.resumed = nil
		l.publishReport(false)
		return false
	case r.suspension.none():
		l.log.Debug("device is suspended", "path", l.pathText(), "reason", suspension.text)
		l.resumed = make(chan struct{})
		r.suspension = suspension
		if stop := l.stopStream.Load(); stop != nil {
			(*stop)()
		}
		l.completeRequest(l.pollRequest, Poll{}, l.errSuspended(suspension))
		l.pollRequest = nil
		l.fail(suspension)
	case r.suspension.text != suspension.text:
		r.suspension = suspension
		l.publishReport(false)
	}
	return true
}

// interrupt cancels a running poll, because the device is being suspended.
func (l *instance) interrupt() {
	if stop := l.stopPoll.Load(); stop != nil {
		(*stop)()
	}
}

// errSuspended returns the error for a poll request to a suspended device.
func (l *instance) errSuspended(suspension fault) error {
	return l.failure("", model.KindUnavailable, "the device is suspended: %s", suspension.text)
}

// suspended returns a channel that is closed when the suspension ends, or nil if the device is not
// suspended.
func (l *instance) suspended() <-chan struct{} {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.resumed
}

// waitResumed waits until the device is not suspended. It returns false if ctx ends first.
func (l *instance) waitResumed(ctx context.Context) bool {
	for resumed := l.suspended(); resumed != nil; resumed = l.suspended() {
		select {
		case <-resumed:
		case <-ctx.Done():
			return false
		}
	}
	return ctx.Err() == nil
}
