package devices

import (
	"time"

	"banyan/model"
)

const (
	// retryAfter is the pause before a failed poll is repeated. It outlasts the reload of a server, and
	// with the default timeout the result is known within the 10 s that the alert device-down waits.
	retryAfter = 5 * time.Second

	// retryOverdue is how long a retry may wait for a slot before the failure counts without it.
	// Slots run out when many devices fail together, and that must not delay their alerts.
	retryOverdue = 5 * time.Second

	// confirmWithin is how soon the next poll must be due for a failure to wait for its confirmation.
	// A daily check would otherwise be reported a day late, or never if its next run succeeds.
	confirmWithin = 5 * time.Minute
)

// Repeatable is a device that may be polled once more, outside its schedule, after a first failure.
type Repeatable interface {
	Device

	// Repeatable reports whether a poll is a harmless read. It may be called concurrently with every
	// other method and must not block.
	Repeatable() bool
}

// planRetry schedules a retry after a first failure. It must be called before the poll's result is
// published. The caller holds mu.
func (l *instance) planRetry(f fault) {
	l.failedOnce = !f.none() && l.report.poll.none()
	l.confirmBy = time.Now().Add(confirmWithin)
	if d, can := l.device.(Repeatable); can && l.failedOnce && d.Repeatable() {
		l.retry = time.Now().Add(retryAfter)
	}
}

// Unconfirmed reports whether a device is down only because of one failed poll, which the next poll
// will soon confirm or clear. Its state and the quality of its values show the failure regardless.
func (m *Manager) Unconfirmed(id model.ContextID) bool {
	l, err := m.instance(id)
	if err != nil {
		return false
	}

	l.mu.Lock()
	defer l.mu.Unlock()
	switch {
	// No further poll comes while one hangs.
	case l.stuck:
		return false

		// A failed stream confirms the failure independently.
	case !l.report.stream.none():
		return false
	case !l.retry.IsZero() && time.Since(l.retry) > retryOverdue:
		return false

		// The next poll is too far off. A pending retry is always soon enough.
	case l.retry.IsZero() && l.due.After(l.confirmBy):
		return false
	}
	return l.failedOnce
}
