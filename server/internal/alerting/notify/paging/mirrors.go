package paging

import (
	"cmp"
	"maps"
	"slices"
	"time"

	"banyan/server/internal/alerting/notify/message"
)

// confirmWithin is how long an alert that only a stale mirror shows waits for its owner to confirm
// it.
const confirmWithin = time.Minute

// returnWithin is how long an alert that disappeared must be back, unchanged, before it counts
// again.
const returnWithin = 5 * time.Second

// rememberClosed is how long a tracker knows of an alert of another node that has closed.
const rememberClosed = 10 * time.Minute

// mirrors is the state with which a tracker copes with mirrors that go back in time. A tier in
// between that has crashed passes on its older state a moment before it marks that as stale.
type mirrors struct {
	closed      map[string]closedAlert // by the alert's ID
	newest      map[string]closedAlert // the latest of those, by the alert's key
	regressions map[string]regression  // states that are older than what is known, and not marked as stale
}

func newMirrors() mirrors {
	return mirrors{closed: map[string]closedAlert{}, newest: map[string]closedAlert{}, regressions: map[string]regression{}}
}

// closedAlert is what is remembered of a mounted alert after its entry is dropped.
type closedAlert struct {
	key    string
	serial uint64
	at     time.Time
	ended  bool // it cleared; otherwise it may only have disappeared
	chain  string
}

// regression is an older state of an alert. It is accepted once it has lasted for wait.
type regression struct {
	state Observation
	since time.Time
	wait  time.Duration
}

// holdBack reports whether a state is to be ignored for now, because a later one is known.
func (t *Tracker) holdBack(o *Observation, now time.Time) bool {
	id := o.Alert.ID
	since := cmp.Or(t.regressions[id].since, now)
	delete(t.regressions, id)

	e := t.entries[id]
	closed, dropped := t.closed[id]
	dropped = dropped && e == nil
	current := !o.Stale && !o.Closed
	outOfSight := dropped && !closed.ended
	olderThanEntry := e != nil && o.Serial < e.Serial

	switch {
	case !o.Mounted:
		return false

	// Its end was reported.
	case dropped && closed.ended && !o.Alert.Active:
		return true

	// A stale mirror is no sign that it is back.
	case dropped && o.Stale:
		closed.at = now
		t.closed[id] = closed
		t.dirty[id] = true
		return true

	// It has reappeared, as after an export was corrected, or a crashed tier shows it for a moment.
	case outOfSight && o.Serial == closed.serial && current:
		t.regressions[id] = regression{*o, since, returnWithin}
		return true

	// It has gone back in time, which counts only if it lasts.
	case dropped && o.Serial <= closed.serial, olderThanEntry && current:
		if current {
			t.regressions[id] = regression{*o, since, confirmWithin}
		}
		return true
	}
	return false
}

// Awaits reports whether the tracker holds back a state of a matching alert to see whether it
// lasts.
func (t *Tracker) Awaits(id string) bool {
	r, held := t.regressions[id]
	return held && r.state.Match != Unmatched
}

// noteClosed remembers an alert of another node that the tracker drops.
func (t *Tracker) noteClosed(e *Entry, now time.Time) {
	c := closedAlert{key: e.Alert.Key, serial: e.Serial, at: now, ended: !e.Alert.Active, chain: e.Sent.Chain}
	if c.ended {
		c.serial++
	}
	if e.Mounted {
		t.remember(e.Alert.ID, c)
	}
}

func (t *Tracker) remember(id string, c closedAlert) {
	t.closed[id] = c
	if c.key != "" && c.serial >= t.newest[c.key].serial {
		t.newest[c.key] = c
	}
}

// superseded reports whether the route has had a later occurrence of an alert.
func (t *Tracker) superseded(o *Observation) bool {
	later := func(other *Entry) bool {
		return other.Alert.ID != o.Alert.ID && other.Serial > o.Serial && other.Told()
	}
	return t.newest[o.Alert.Key].serial > o.Serial || slices.ContainsFunc(t.byKey[o.Alert.Key], later)
}

// acceptRegressions accepts each older state that has lasted, which means that its owner was
// restored from a backup. It also forgets old closed alerts.
func (t *Tracker) acceptRegressions(now time.Time) {
	for id, c := range t.closed {
		if now.Sub(c.at) > rememberClosed {
			delete(t.closed, id)
			t.dirty[id] = true
		}
	}

	maps.DeleteFunc(t.newest, func(_ string, c closedAlert) bool { return now.Sub(c.at) > rememberClosed })

	for id, r := range t.regressions {
		if now.Sub(r.since) < r.wait {
			continue
		}
		switch e := t.entries[id]; {
		case e == nil:
		case e.Finished() && r.state.Alert.Active:
			t.drop(e)
		default:
			e.Serial = 0
			e.Sent.Worsened = min(e.Sent.Worsened, r.state.Worsened)
		}

		t.closed[id] = closedAlert{at: now, chain: t.closed[id].chain}
		r.state.Adopted = false
		t.Observe(r.state, now)
	}
}

// keepNewer corrects a state from a stale mirror with what is already known. Mirrors are stored
// asynchronously, so after a crash or a failover they can show the past.
func (e *Entry) keepNewer(o *Observation, now time.Time) {
	e.holdEnds = time.Time{}
	switch {
	// Nothing comes after the end.
	case !o.Stale, !o.Alert.Active:

	case o.Serial < e.Serial:
		newer := e.Alert
		newer.Unknown = newer.Active
		if newer.Active {
			newer.Reason = o.Alert.Reason
		}
		if o.AckPending {
			copyAcknowledgement(&newer, &o.Alert)
		}
		if e.held() && o.Silenced == "" { // nothing will say when that ends
			e.holdEnds = now.Add(confirmWithin)
		}
		o.Alert = newer
		o.Serial = e.Serial
		o.Worsened = e.Worsened
		o.Silenced = e.Hold

	// The acknowledgement was pending, and has reached the owner.
	case o.Serial == e.Serial && o.Alert.AcknowledgedBy == "" && !e.ackSeen:
		copyAcknowledgement(&o.Alert, &e.Alert)
	}
}

func copyAcknowledgement(to, from *message.Alert) {
	to.AcknowledgedBy = from.AcknowledgedBy
	to.Comment = from.Comment
}

// closeUnobserved closes an alert whose end was not observed. It counts as resolved only if a
// record says so.
func (t *Tracker) closeUnobserved(e *Entry, reason string) {
	e.Closed = true
	t.markDirty(e)
	if e.Alert.Active && !t.endIsRecorded(&e.Alert) {
		e.Alert.Reason = reason
	}

	if why := e.suppression(); why != "" {
		e.skip(why)
	} else if e.Alert.Active {
		e.skip(ReasonWithdrawn)
	}
}

func (t *Tracker) endIsRecorded(a *message.Alert) bool { return t.Ended != nil && t.Ended(a) }

// CloseMissing closes the alerts that closed while this node was down, and reports whether some are
// still in doubt. An alert that is not open is kept as long as mayReturn is true for it. mayReturn
// also sets the reason with which the alert would be withdrawn.
func (t *Tracker) CloseMissing(open func(id string) bool, mayReturn func(*message.Alert) bool) (waiting bool) {
	for id, e := range t.entries {
		switch final := e.Alert; {
		case e.Closed || open(id):
		case mayReturn(&final) && !t.endIsRecorded(&final):
			waiting = true
		default:
			t.closeUnobserved(e, final.Reason)
		}
	}
	return waiting
}
