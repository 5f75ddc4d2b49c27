package peering

import (
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/pki"
)

// reconnects tracks how providers reconnect after this node's start. Their dials have been failing,
// so each first waits out its backoff, and a thousand of them then queue for their handshakes.
type reconnects struct {
	began  atomic.Int64 // when the hub began to run, as model.Time; 0 before
	latest atomic.Int64 // when a link last came up for the first time
}

func (r *reconnects) begin(now model.Time) {
	r.latest.Store(int64(now))
	r.began.Store(int64(now))
}

// inProgress reports whether more links can be expected: one has come up within the timeout, and the
// start is at most RestartGrace ago.
func (r *reconnects) inProgress(now model.Time, timeout time.Duration) bool {
	began := model.Time(r.began.Load())
	if began == 0 {
		return true
	}
	return time.Duration(now-model.Time(r.latest.Load())) < timeout && time.Duration(now-began) < RestartGrace
}

// noteUp records that the link is up. The caller holds mu.
func (l *link) noteUp(now model.Time) {
	if l.firstUp != 0 {
		return
	}
	l.firstUp = now
	if l.workedBefore() {
		l.hub.reconnects.latest.Store(int64(now))
	}
}

// workedBefore reports whether the provider was heard before this start. The caller holds mu.
func (l *link) workedBefore() bool { return l.cfg.Role == pki.RoleConsumer && l.heard != 0 }

// returning computes Status.Returning. It stays true briefly after the link is up, until the new
// state has reached the alerts. The caller holds mu.
func (l *link) returning(now model.Time) bool {
	switch {
	case !l.workedBefore():
		return false
	case l.firstUp != 0:
		return time.Duration(now-l.firstUp) < graceSettle
	default:
		return l.hub.reconnects.inProgress(now, l.hub.cfg.Reconnect+startTimeout)
	}
}
