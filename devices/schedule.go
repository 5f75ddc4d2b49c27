package devices

import (
	"context"
	"errors"
	"time"

	"banyan/internal/net/egress"
	"banyan/model"
)

// spread staggers the polls of devices that start together.
type spread struct {
	random      func() float64 // in [0, 1)
	firstWithin time.Duration
}

// grid is a device's poll schedule: origin, and every interval after it.
type grid struct {
	origin   time.Time
	interval time.Duration
}

// grid gives a device's polls a random phase within the interval. The first poll is due within
// firstWithin, so that an hourly device shows values at once.
func (s spread) grid(now time.Time, interval time.Duration) (g grid, first time.Time) {
	r := s.random()
	at := func(within time.Duration) time.Time { return now.Add(time.Duration(r * float64(within))) }
	return grid{origin: at(interval), interval: interval}, at(min(interval, s.firstWithin))
}

// next returns the first scheduled time after now. Times missed during a long poll are skipped.
func (g grid) next(now time.Time) time.Time {
	if now.Before(g.origin) {
		return g.origin
	}
	return g.origin.Add((now.Sub(g.origin)/g.interval + 1) * g.interval)
}

// schedule polls until ctx ends: at the scheduled times, and on request or when prompted, which
// does not shift the schedule. A suspended device is not polled; when it resumes, its first poll is
// due as soon as after a start.
func (l *instance) schedule(ctx context.Context) {
	current := l.timingNow()
	plan, due := l.polling.spread.grid(time.Now(), current.interval)
	timer := time.NewTimer(time.Until(due))
	defer timer.Stop()
	suspended := l.updateSuspension()
	next := due
	for {
		select {
		case <-ctx.Done():
			return
		case <-timer.C:
			switch {
			case suspended:
			case next.Before(due): // prompted, or a retry
				l.poll(ctx, true, dueTime{})
			default:
				l.poll(ctx, true, dueTime{due, current.interval})
			}
			if !next.Before(due) || time.Now().After(due) {
				due = plan.next(time.Now())
			}
		case <-l.wake:
			if now := l.timingNow(); now != current {
				if now.interval != current.interval {
					plan, _ = l.polling.spread.grid(time.Now(), now.interval)
					due = plan.origin
				}
				current = now
			}
			was := suspended
			if suspended = l.updateSuspension(); was && !suspended {
				_, due = l.polling.spread.grid(time.Now(), current.interval)
			}
			l.poll(ctx, false, dueTime{})
		}
		next = l.nextPoll(due, suspended)
		timer.Reset(time.Until(next))
	}
}

// dueTime is when a scheduled poll was due, with its interval. It is used to measure lateness.
type dueTime struct {
	due      time.Time
	interval time.Duration
}

func (l *instance) timingNow() timing {
	l.mu.Lock()
	defer l.mu.Unlock()
	return l.timing
}

// poll runs one scheduled or requested poll. A requested one is skipped if all its callers have
// left by the time a slot is free.
func (l *instance) poll(ctx context.Context, regular bool, scheduled dueTime) {
	l.mu.Lock()
	suspect := !l.report.poll.none()
	requested := l.pollRequest != nil
	l.mu.Unlock()
	if !regular && !requested {
		return
	}

	release := l.polling.slots.Take(ctx, suspect)
	if release == nil {
		return
	}
	request, current := l.takeRequest(regular)
	if request == nil && !regular {
		release()
		return
	}

	pollCtx, cancel := l.pollContext(ctx, current, request != nil)
	defer cancel()
	l.stopPoll.Store(&cancel)
	defer l.stopPoll.Store(nil)
	l.pollGuard.poll.Store(pollCtx)
	defer l.pollGuard.poll.Store(nil)
	if suspension := l.polling.dependencies.suspension(l.id); !suspension.none() {
		release()
		l.mu.Lock()
		l.completeRequest(request, Poll{}, l.errSuspended(suspension))
		l.mu.Unlock()
		return
	}

	began := time.Now()
	if scheduled.interval > 0 {
		l.polling.latenessFor(suspect).add(began.Sub(scheduled.due), scheduled.interval)
	}
	driverCtx, endScrape := l.beginScrape(egress.With(pollCtx, l.egress))
	call, err := l.startCall(cancel, "poll", func() error { return l.pollDevice(driverCtx, &guardedPublisher{guard: l.pollGuard, to: l.sink}) })
	if err != nil {
		release()
		endScrape()
		return
	}
	if request != nil && !regular {
		l.cancellable(request, cancel)
	}

	returned := l.wait(pollCtx, call)
	release()
	if !returned {
		l.pollGuard.setClosed(true)
	}
	l.finishPoll(ctx, pollCtx, request, call, returned, began, current.timeout)
	endScrape()
	if returned {
		return
	}

	// The poll hangs. No other poll may start until it returns.
	select {
	case <-call.ended:
		l.pollGuard.setClosed(false)
		l.mu.Lock()
		l.stuck = false
		l.mu.Unlock()
	case <-ctx.Done():
	}
}

// takeRequest takes the pending poll request. Later callers wait for the next poll.
func (l *instance) takeRequest(regular bool) (*pollRequest, timing) {
	l.mu.Lock()
	defer l.mu.Unlock()
	t := l.pollRequest
	l.pollRequest = nil
	if t != nil {
		t.begun = true
	}
	if t != nil || regular {
		l.prompts.take(time.Now())
		l.retry = time.Time{}
	}
	return t, l.timing
}

// finishPoll publishes the result of a poll and answers its callers.
func (l *instance) finishPoll(ctx context.Context, pollCtx *Pace, request *pollRequest, call *driverCall, returned bool, began time.Time, limit time.Duration) {
	took := time.Since(began)
	l.mu.Lock()
	defer l.mu.Unlock()
	if ctx.Err() != nil {
		l.completeRequest(request, Poll{}, l.failure("", model.KindUnavailable, "the device was stopped"))
		return
	}

	var err error
	l.stuck = !returned
	timedOut := !returned || call.err != nil && errors.Is(pollCtx.Err(), context.DeadlineExceeded)
	switch {
	case timedOut && pollCtx.starved():
		err = l.failure("", model.KindExhausted, "this node took more than %s to store what it has read", maxNodeWait)
	case !returned:
		err = l.failure("", model.KindTimeout, "the device hangs: its poll did not end when it was cancelled")
	case call.err != nil && errors.Is(pollCtx.Err(), context.Canceled):
		// The callers gave up or the device is being suspended, which is no fault of the device.
		// Count the poll, but keep the state.
		l.report.polls++
		l.publishReport(false)
		l.completeRequest(request, Poll{}, l.errSuspended(l.polling.dependencies.suspension(l.id)))
		return
	case call.err != nil && took >= MaxPacedPoll:
		err = l.failure("", model.KindExhausted, "the device answers, but the poll did not finish within %s", MaxPacedPoll)
	case call.err != nil && pollCtx.Err() != nil:
		err = l.timeoutError(call.err, limit)
	default:
		err = call.err
	}

	f := classify(err)
	if !f.none() && l.report.poll.class != f.class {
		l.log.Warn("device poll failed", "path", l.pathText(), "state", f.class.state, "error", err)
	} else if f.none() && !l.report.poll.none() {
		l.log.Info("device answers again", "path", l.pathText())
	}
	l.report.halfway = !f.none() && pollCtx.wasAnswered()
	l.planRetry(f)
	l.outcomes.add(!f.none(), time.Now())
	l.publishPoll(f, took)
	if !f.none() {
		l.outcomes.lastError = l.report.text
	}
	l.completeRequest(request, Poll{Began: model.TimeOf(began), Took: took, Polls: l.report.polls}, l.callError(err))
	if l.stuck {
		l.completeRequest(l.pollRequest, Poll{}, l.errStuck())
		l.pollRequest = nil
	}
}

// timeoutError returns the error for a poll that timed out. It includes what the driver was waiting
// for, if known.
func (l *instance) timeoutError(err error, limit time.Duration) error {
	var known *model.Error
	if errors.As(err, &known) && (known.Kind == model.KindTimeout || known.Kind == model.KindUnavailable) {
		return l.failure("", model.KindTimeout, "no response within %s: %s", limit, errorText(err))
	}
	return l.failure("", model.KindTimeout, "no response within %s", limit)
}
