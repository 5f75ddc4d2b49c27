package peering

import (
	"context"
	"errors"
	"strings"
	"time"

	"banyan/model"
	"banyan/pki"
)

// A protocol violation is a frame that no correct node sends. It ends the connection, and the peer
// is blocked with exponential backoff. Otherwise a peer that reconnects at once would keep this
// node busy with handshakes and refusals. Other refusals, such as a version that is too new or an
// export that is not granted, are not violations.

// violation wraps the error of a protocol violation by the peer. It is created where a frame is
// read, and is never wrapped itself.
type violation struct{ error }

// Unwrap returns the cause.
func (o violation) Unwrap() error { return o.error }

// ownLimit wraps the error when the peer's data exceeds a limit of this node, which an honest peer
// can cause too. Only the affected feed ends, reports why and retries. The connection and its other
// feeds stay up.
type ownLimit struct{ error }

// Unwrap returns the cause.
func (o ownLimit) Unwrap() error { return o.error }

func limitedHere(err error) bool {
	var limit ownLimit
	return errors.As(err, &limit)
}

// penaltyReset is how long without a failure resets the backoff.
const penaltyReset = 5 * time.Minute

// penalty is an exponential backoff for repeated failures. It must be stored outside the
// connection, since the peer can end that at will.
type penalty struct {
	last  model.Time // time of the last failure
	times int        // number of recent failures
	until model.Time // end of the current delay
	why   string
}

// record notes a failure and starts a delay of at most limit.
func (b *penalty) record(now model.Time, why error, limit time.Duration) {
	if time.Duration(now-b.last) > penaltyReset {
		b.times = 0
	}
	b.until = now + model.Time(retryDelay(b.times, limit))
	b.last = now
	b.times++
	b.why = why.Error()
}

// left returns the remaining delay.
func (b *penalty) left(now model.Time) time.Duration { return max(0, time.Duration(b.until-now)) }

// isViolation reports whether an error from the state machine is a protocol violation by the peer.
func isViolation(err error) bool {
	if limitedHere(err) {
		return false
	}
	switch model.KindOf(err) {
	case model.KindInvalid, model.KindCorrupt, model.KindExhausted, model.KindDenied:
		_, refused := pki.RefusalOf(err)
		return !refused
	default:
		return false
	}
}

// tooLarge reports whether gRPC rejected the peer's message for its size.
func tooLarge(err error) bool {
	return model.KindOf(err) == model.KindExhausted && strings.Contains(err.Error(), "received message larger than max")
}

// recordViolation logs a protocol violation and blocks the peer for a while.
func (l *link) recordViolation(err error) {
	now := l.hub.now()
	l.mu.Lock()
	l.blocked.record(now, err, l.hub.cfg.Reconnect)
	count := l.blocked.times
	l.mu.Unlock()
	l.recordProblem(err.Error())
	l.hub.log.Warn("the other node violated the protocol and is temporarily blocked", "link", l.cfg.Name, "offences", count, "error", err)
}

// checkBlocked returns a refusal while the peer is blocked for a protocol violation.
func (l *link) checkBlocked() error {
	now := l.hub.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	left := l.blocked.left(now)
	if left == 0 {
		return nil
	}
	left = max(time.Second, left.Round(time.Second))
	return pki.Refuse(pki.RefusedOtherwise, "the node broke the protocol ("+l.blocked.why+") and is heard again in "+left.String())
}

// blockedFor returns how long a dialling link must still wait after a protocol violation.
func (l *link) blockedFor() time.Duration {
	now := l.hub.now()
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.blocked.left(now)
}

// overflowed records that the provider's data exceeded a limit of this node.
func (f *feed) overflowed(err error) {
	now := f.link.hub.now()
	f.link.mu.Lock()
	defer f.link.mu.Unlock()
	f.overLimit.record(now, err, f.link.hub.cfg.Reconnect)
}

// waitOutPenalty waits for the backoff after an exceeded limit, and reports whether the connection
// is still up. The backoff spans connections, so a provider cannot skip it by reconnecting.
func (f *feed) waitOutPenalty(ctx context.Context, sc *sharedConn) bool {
	now := f.link.hub.now()
	f.link.mu.Lock()
	left := f.overLimit.left(now)
	if left > 0 && f.status.State != StateWithdrawn {
		f.status.setState(StateStarting, f.overLimit.why, f.link.hub.clock())
	}
	f.link.mu.Unlock()
	if left > 0 {
		f.link.updateStatus()
		sc.conn.sleep(ctx, left)
	}
	return ctx.Err() == nil && !closed(sc.conn)
}
