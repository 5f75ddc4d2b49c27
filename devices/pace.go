package devices

import (
	"context"
	"errors"
	"sync"
	"time"
)

// MaxPacedPoll limits the duration of a poll of a Paced device, however steadily it answers.
const MaxPacedPoll = time.Hour

// Paced is a device whose poll is a series of requests, so that a long poll does not mean that the
// device is down. Its timeout limits the time between answers instead of the whole poll: each call
// of Answered moves the deadline of the poll's context. Read that deadline again for each request.
type Paced interface {
	Device

	// Paces is a marker method, and does nothing.
	Paces()
}

// Pace is the context.Context of one poll, with a deadline that can move. Time that the poll is
// blocked by its own node does not count towards the deadline. PaceOf returns it only for a Paced
// device. Answered, Pause, Routine and Interval may be called on nil, which stands for the poll of
// any other device.
type Pace struct {
	context.Context //nolint:containedctx // it is a context itself

	values       func(key any) any // looks up the parent context's values; see Value
	paced        bool              // the device is Paced
	began        time.Time
	timing       timing
	routine      bool   // see Routine
	onSlowAnswer func() // called once, at the first answer after the poll has outlasted its timeout

	mu       sync.Mutex // guards the rest
	deadline time.Time  // excludes the credit from wait
	wait     nodeWait
	timer    *time.Timer
	answered bool // the device has answered in this poll
}

type paceKey struct{}

// PaceOf returns the pace of the poll that a context belongs to, or nil.
func PaceOf(ctx context.Context) *Pace {
	p, _ := ctx.Value(paceKey{}).(*Pace)
	return p
}

func newPace(ctx context.Context, t timing, routine bool) (*Pace, context.CancelFunc) {
	values := context.WithoutCancel(ctx).Value
	ctx, cancel := context.WithCancelCause(ctx)
	now := time.Now()
	p := &Pace{Context: ctx, values: values, began: now, timing: t, routine: routine, deadline: now.Add(t.timeout)}

	p.mu.Lock() // expire uses the timer
	defer p.mu.Unlock()
	p.timer = time.AfterFunc(t.timeout, func() { p.expire(cancel) })
	return p, func() {
		cancel(nil)
		p.timer.Stop()
	}
}

// expire ends the poll, unless its deadline has moved since the timer was set.
func (p *Pace) expire(cancel context.CancelCauseFunc) {
	const recheck = 10 * time.Millisecond // while the timeout is paused, the time left does not shrink

	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	switch left := p.due(now).Sub(now); {
	case left <= 0 || p.Context.Err() != nil:
		cancel(context.DeadlineExceeded)
	case p.wait.calls > 0:
		p.timer.Reset(max(left, recheck))
	default:
		p.timer.Reset(left)
	}
}

// due returns the deadline. The caller holds mu.
func (p *Pace) due(now time.Time) time.Time { return p.deadline.Add(p.wait.credit(now)) }

// Deadline is the time by which the device must answer next.
func (p *Pace) Deadline() (time.Time, bool) {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.due(time.Now()), true
}

// Err is context.DeadlineExceeded once the deadline has passed.
func (p *Pace) Err() error {
	err := p.Context.Err()
	if err != nil && errors.Is(context.Cause(p.Context), context.DeadlineExceeded) {
		return context.DeadlineExceeded
	}
	return err
}

// Value lets PaceOf find the pace through derived contexts. It hides the embedded context from
// them. Otherwise they would end with its error, context.Canceled, instead of the one from Err.
func (p *Pace) Value(key any) any {
	if key == (paceKey{}) && p.paced {
		return p
	}
	return p.values(key)
}

// AfterFunc lets package context cancel derived contexts without a goroutine for each.
func (p *Pace) AfterFunc(f func()) (stop func() bool) { return context.AfterFunc(p.Context, f) }

// Answered reports that the device has answered, and gives it the whole timeout again.
func (p *Pace) Answered() {
	if p == nil || p.Err() != nil {
		return
	}
	now := time.Now()
	p.extend(p.timing.timeout)
	var slow func()
	p.mu.Lock()
	p.answered = true
	if now.Sub(p.began) > p.timing.timeout {
		slow, p.onSlowAnswer = p.onSlowAnswer, nil
	}
	p.mu.Unlock()
	if slow != nil {
		slow()
	}
}

// Pause suspends the timeout while the poll waits for the node, for example to store new rows. The
// function that it returns restarts the timeout.
func (p *Pace) Pause() (resume func()) {
	p.extend(MaxPacedPoll)
	return func() {
		if p != nil {
			p.extend(p.timing.timeout)
		}
	}
}

// extend sets the deadline to wait from now, unless the deadline has already passed.
func (p *Pace) extend(wait time.Duration) {
	if p == nil || p.Err() != nil {
		return
	}
	wait = min(wait, MaxPacedPoll-time.Since(p.began))
	p.mu.Lock()
	defer p.mu.Unlock()
	now := time.Now()
	p.deadline = now.Add(wait - p.wait.credit(now)) // earlier waits for the node no longer matter
	p.timer.Reset(wait)
}

// Routine reports whether this poll was not requested by a caller, and the previous one succeeded.
// Only then may a driver publish cached values, with the time at which it read them.
func (p *Pace) Routine() bool { return p != nil && p.routine }

// Interval is the time between polls if each takes as long as this one has so far: poll_interval,
// or the next multiple of it that leaves enough time. It is 0 for nil.
func (p *Pace) Interval() time.Duration {
	if p == nil {
		return 0
	}
	return (time.Since(p.began)/p.timing.interval + 1) * p.timing.interval
}

// wasAnswered reports whether the device has answered in this poll.
func (p *Pace) wasAnswered() bool {
	p.mu.Lock()
	defer p.mu.Unlock()
	return p.answered
}

// pollContext returns the context of a poll that begins now.
func (l *instance) pollContext(ctx context.Context, t timing, requested bool) (*Pace, context.CancelFunc) {
	l.mu.Lock()
	defer l.mu.Unlock()
	p, cancel := newPace(ctx, t, !requested && l.report.began && l.report.poll.none())
	_, p.paced = l.device.(Paced)
	p.onSlowAnswer = func() { l.showAnswering(p) }
	return p, cancel
}

// showAnswering sets the state of a slow device to ok while its poll is still running. Otherwise
// the device would stay down, and its children suspended, for minutes after it is back. A device
// whose last poll failed halfway must finish a poll first, or its state would flap with every poll.
func (l *instance) showAnswering(p *Pace) {
	l.mu.Lock()
	defer l.mu.Unlock()
	r := &l.report
	if state, _ := r.current(); state == StateOK || r.halfway || p.Err() != nil {
		return
	}
	if !r.poll.none() {
		l.log.Info("device answers again", "path", l.pathText())
	}
	r.poll, r.answering = fault{}, true
	l.publishReport(false)
}
