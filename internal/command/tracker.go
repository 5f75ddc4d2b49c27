package command

import (
	"cmp"
	"context"
	"errors"
	"slices"
	"sync"
	"time"
)

// DefaultWait is how long a device may take to show a command's value.
const DefaultWait = 5 * time.Second

// The pause between two read-backs doubles from firstPause to maxPause. While no caller is waiting,
// it is backgroundPause, which reduces the load on a slow bus.
const (
	firstPause      = 50 * time.Millisecond
	maxPause        = time.Second
	backgroundPause = 2 * time.Second
)

// readBackTimeout is how long the last read-back may run past the end of the wait.
const readBackTimeout = 3 * time.Second

// answerMargin is reserved before the caller's deadline, so that the outcome still reaches it.
const answerMargin = time.Second

const stillMoving = "it is still moving"

// Tracker collects the report of one command. A nil Tracker ignores what drivers say.
type Tracker struct {
	// Confirm means that the caller waits for the final outcome.
	Confirm bool
	// Later, if set, receives the final outcome when the caller got a provisional one.
	Later func(Report)

	mu     sync.Mutex // guards the fields below, because an abandoned driver call may still run
	report Report
	check  Check
	moving bool // by the latest observation

	outOfRange string // see the method OutOfRange
}

type trackerKey struct{}

// With returns a context whose command is reported to t.
func With(ctx context.Context, t *Tracker) context.Context {
	return context.WithValue(ctx, trackerKey{}, t)
}

// From returns the context's tracker, or nil.
func From(ctx context.Context) *Tracker {
	t, _ := ctx.Value(trackerKey{}).(*Tracker)
	return t
}

// Confirms reports whether the context's caller waits for the final outcome.
func Confirms(ctx context.Context) bool {
	t := From(ctx)
	return t != nil && t.Confirm
}

func (t *Tracker) update(change func(*Tracker)) {
	if t != nil {
		t.mu.Lock()
		defer t.mu.Unlock()
		change(t)
	}
}

// Report returns what is known so far.
func (t *Tracker) Report() (r Report) {
	t.update(func(t *Tracker) {
		r = t.report
		r.Warnings = slices.Clone(r.Warnings)
	})
	return r
}

// Adopt takes the report of a command that the tracked request has run through the router.
func (t *Tracker) Adopt(r Report) {
	t.update(func(t *Tracker) { t.report = r })
}

// observe takes the latest observation. The caller holds mu.
func (t *Tracker) observe(seen Observation) {
	r := &t.report
	r.Found, r.Reason = seen.Found, seen.Reason
	t.moving = seen.State == Moving
	switch seen.State {
	case Shown:
		r.Outcome, r.Provisional = Confirmed, false
	case Blocked:
		r.Outcome, r.Provisional = NotFollowed, false
	case Differs:
		r.Outcome, r.Provisional = NotFollowed, true
	case Moving:
		r.Outcome = Sent
		r.Provisional = true
		r.Reason = stillMoving
	case Unseen:
		r.Outcome, r.Provisional = Sent, true
		r.Reason = cmp.Or(seen.Reason, "the device has not shown the value yet")
	}
}

// Await polls the device until the outcome is final, and returns it. If ctx ends before the device
// has had its full time to respond, the outcome is unknown.
func (t *Tracker) Await(ctx context.Context) Report {
	if !t.Report().Provisional {
		return t.Report()
	}
	var check Check
	t.update(func(t *Tracker) { check = t.check })

	end := time.Now().Add(cmp.Or(check.Within, DefaultWait))
	latestEnd := time.Now().Add(max(time.Until(end), check.Travel))
	limit := latestEnd.Add(readBackTimeout)
	if deadline, set := ctx.Deadline(); set {
		margin := min(answerMargin, time.Until(deadline)/4)
		if early := deadline.Add(-margin); early.Before(limit) {
			limit = early
		}
	}
	ctx, cancel := context.WithDeadline(ctx, limit)
	defer cancel()
	background := t.Later != nil && !t.Confirm
	if background {
		ctx = With(ctx, nil) // these reads do not go ahead of polls
	}

	for pause := max(firstPause, check.Settle); time.Now().Before(end); pause = min(2*pause, maxPause) {
		if background && t.Report().Outcome != Confirmed {
			pause = backgroundPause
		}
		select {
		case <-ctx.Done():
			return t.GiveUp(whyEnded(ctx))
		case <-time.After(min(pause, time.Until(end))):
		}

		seen := check.Look(ctx)
		t.update(func(t *Tracker) { t.observe(seen) })
		if r := t.Report(); !r.Provisional {
			return r
		}
		if seen.State == Moving { // its position may be reported a little after its stop
			end = time.Now().Add(min(max(time.Until(end), DefaultWait), time.Until(latestEnd)))
		}
	}

	if r := t.Report(); r.Outcome == Sent {
		return t.GiveUp(r.Reason)
	}
	t.update(func(t *Tracker) { t.report.Provisional = false })
	return t.Report()
}

// whyEnded returns the cause with which a wait was cancelled, in words for users.
func whyEnded(ctx context.Context) string {
	if cause := context.Cause(ctx); !errors.Is(cause, ctx.Err()) {
		return cause.Error()
	}
	return "the request's timeout ended before the device's time was up"
}

// GiveUp ends the wait, and returns the report. Unless the device has shown the value, it is unknown.
func (t *Tracker) GiveUp(reason string) Report {
	t.update(func(t *Tracker) {
		if r := &t.report; r.Provisional && r.Outcome != Confirmed {
			r.Outcome, r.Reason = Unknown, reason
			if t.moving && reason != stillMoving {
				r.Reason = stillMoving + "; " + reason
			}
		}
		t.report.Provisional = false
	})
	return t.Report()
}
