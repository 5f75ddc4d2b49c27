package lifecycle

import (
	"cmp"
	"time"

	"banyan/model"
)

// timer identifies a timed transition.
type timer uint8

const (
	noTimer timer = iota
	raiseTimer
	clearTimer
	expiryTimer
	stableTimer
	escalateTimer
	unshelveTimer
	closeTimer
)

// Timing reports whether the Timer counts towards a transition, even if it is paused now.
func (m *Machine) Timing(p *Policy) bool {
	switch {
	case !m.Active():
		return m.Timer.Verdict == Raise && p.Delay > 0

	// Whatever the verdict, it measures how long the input is stable, or moves the expiry by its pauses.
	case m.Record.Flapping, m.Record.Expires != 0:
		return true
	case m.Timer.Verdict == Clear:
		return p.ClearDelay > 0
	case m.Timer.Verdict == Hold:
		return p.ClearAfter > 0
	}
	return false
}

// next returns the timer that ends first. Ties go to the one that is considered first below.
func (m *Machine) next(p *Policy) (first timer, at model.Time) {
	consider := func(t timer, from model.Time, d time.Duration) {
		if end := after(from, d); first == noTimer || end < at {
			first = t
			at = end
		}
	}

	r, active := m.Record, m.Active()
	if !active && m.raising(p) {
		consider(raiseTimer, m.Timer.Since, p.Delay)
	}
	if !r.Open() {
		return first, at
	}

	if r.Flapping && m.verdict.trusted() {
		consider(stableTimer, m.Timer.Since, p.FlapWindow)
	}
	if active {
		if m.clearing(p) {
			consider(clearTimer, m.Timer.Since, p.ClearDelay)
		}
		if m.verdict == Hold && p.ClearAfter > 0 {
			consider(expiryTimer, m.Timer.Since, p.ClearAfter)
		}
		if r.Expires != 0 && m.Timer.Paused == 0 {
			consider(expiryTimer, r.Expires, 0)
		}
		if p.EscalateAfter > 0 && r.unattended() && !r.Escalated {
			consider(escalateTimer, max(m.start(r.Since), m.start(r.WorseAt)), p.EscalateAfter)
		}
	}
	if r.ShelvedUntil != 0 {
		consider(unshelveTimer, m.shelvedUntil(), 0)
	}
	if !active {
		consider(closeTimer, m.start(r.ClearedAt), p.CloseAfter)
	}
	return first, at
}

// raising reports whether only the end of the delay keeps an inactive alert from being raised.
func (m *Machine) raising(p *Policy) bool {
	return m.verdict == Raise && !m.Waiting && m.mayElapse(p, p.Delay)
}

// clearing reports whether only the end of the delay keeps an active alert from clearing.
func (m *Machine) clearing(p *Policy) bool {
	return m.verdict == Clear && !m.Record.Flapping && m.mayElapse(p, p.ClearDelay)
}

// mayElapse reports whether a delay can end without a further observation.
func (m *Machine) mayElapse(p *Policy, delay time.Duration) bool {
	return !p.Sampled || after(m.Timer.Since, delay) <= m.seen
}

// Deadline is when Tick has to be called next, zero if no timer runs.
func (m *Machine) Deadline(p *Policy) model.Time {
	_, at := m.next(p)
	return at
}

// Tick makes the transitions whose time has come.
func (m *Machine) Tick(s Step) {
	m.followClock(s)
	for {
		t, at := m.next(s.Policy)
		if t == noTimer || at > s.Now {
			return
		}

		switch r := m.Record; t {
		case raiseTimer:
			gate, gated := s.Host.(Gate)
			m.Waiting = gated && gate.Waits()
			if !m.Waiting {
				m.raise(s)
			}
		case clearTimer:
			r.Ceased = m.Timer.firstSeen(s.Now)
			if w, is := s.Host.(Witness); is && w.Ceased() > cmp.Or(r.Began, r.Since) {
				r.Ceased = w.Ceased()
			}
			m.clear(s, Entry{Text: r.Recovered})
		case expiryTimer:
			m.clear(s, Entry{Text: "it did not recur in time"})
		case stableTimer:
			r.Flapping = false
			r.Raises = nil
			r.Note(s, Entry{Kind: Stable})
		case escalateTimer:
			r.Escalated = true
			r.Note(s, Entry{Kind: Escalated, Text: "not acknowledged within " + s.Policy.EscalateAfter.String()})
		case unshelveTimer:
			r.ShelvedUntil = 0
			r.Shelf = Shelf{}
			r.Note(s, Entry{Kind: Unshelved, Text: "the time is up"})
		case closeTimer:
			m.close(s, "")
		case noTimer:
		}
	}
}
