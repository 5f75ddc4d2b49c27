package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"banyan/fault"
	"banyan/model"
)

// Verdict is what a definition's conditions say about the current input.
type Verdict uint8

// The verdicts. The zero value means that nothing was evaluated since the node started.
const (
	Raise    Verdict = iota + 1
	Clear            // the clear condition holds
	Hold             // neither condition holds: the value is within the hysteresis band
	Unknown          // the input is stale or bad
	occurred         // an event raised the alert, and no later one has cleared it
)

// linger is how long every closed record is retained. Other tiers get time to see its final state,
// and an alert that comes back soon reuses the record.
const linger = time.Minute

// Machine is an alert together with the timers that run for it.
type Machine struct {
	Record *Record // nil until the alert is raised for the first time
	// Timer is not part of the record. The caller stores it, so that it survives a restart.
	Timer Timer
	// Waiting is set when a Gate has put off raising the alert. The caller resets it to ask again.
	Waiting bool

	verdict Verdict
	seen    model.Time // the time of that verdict
	now     model.Time // when the clock was last looked at
}

// Gate is a Host that can put off raising an alert whose delay is over.
type Gate interface{ Waits() bool }

// Timer measures for how long a verdict was observed. Input that cannot be trusted pauses it, and
// only another trusted verdict resets it.
type Timer struct {
	Verdict Verdict    `json:"verdict,omitempty"`
	Since   model.Time `json:"since,omitempty"` // moved on by the length of each pause
	Paused  model.Time `json:"paused,omitempty"`
}

// see applies a verdict to the timers.
func (m *Machine) see(now model.Time, v Verdict) {
	m.verdict, m.seen = v, now
	if gap := m.Timer.See(now, v); m.Active() && m.Record.Expires != 0 {
		m.Record.Expires += gap
	}
}

// See applies a verdict, and returns the length of the pause that this ends.
func (t *Timer) See(now model.Time, v Verdict) (gap model.Time) {
	if v == Unknown {
		t.Paused = cmp.Or(t.Paused, now)
		return 0
	}
	if t.Paused != 0 {
		gap = max(now-t.Paused, 0)
		t.Since, t.Paused = t.Since+gap, 0
		if fault.Planted(fault.GapResetsDelay) {
			t.Since = now
		}
	}
	if v != t.Verdict || t.Since > now+clockStep {
		*t = Timer{Verdict: v, Since: now}
	}
	return gap
}

// Timing reports whether the Timer counts towards a transition, even if it is paused now.
func (m *Machine) Timing(p *Policy) bool {
	if !m.Active() {
		return m.Timer.Verdict == Raise && p.Delay > 0
	}
	return m.Record.Flapping || m.Record.Expires != 0 || m.Timer.Verdict == Clear && p.ClearDelay > 0 || m.Timer.Verdict == Hold && p.ClearAfter > 0
}

// Verdict is the latest verdict.
func (m *Machine) Verdict() Verdict { return m.verdict }

// Active reports whether there is an active occurrence.
func (m *Machine) Active() bool { return m.Record.Open() && m.Record.Active }

// Observe applies a verdict. The reason explains Unknown, which never clears an alert.
func (m *Machine) Observe(s Step, v Verdict, reason string) {
	if v == Unknown && fault.Planted(fault.StaleClearsAlert) {
		v = Clear
	}
	m.see(cmp.Or(s.Observed, s.Now), v)
	if r := m.Record; m.Active() {
		switch {
		case v == Unknown && r.Unknown == "":
			r.Unknown = reason
			r.Note(s, Entry{Kind: BecameUnknown, Text: reason})
		case v != Unknown && r.Unknown != "":
			r.Unknown = ""
			r.Note(s, Entry{Kind: BecameKnown})
		}
	}
	m.Tick(s)
}

// Occur raises the alert at once, for an event. It reports false if the alert was active already.
func (m *Machine) Occur(s Step) bool {
	if m.Active() {
		m.Record.Recovered, m.Record.Expires = "", 0 // the caller sets a new expiry
		m.Observe(s, occurred, "")
		return false
	}
	m.see(s.Now, occurred)
	m.raise(s)
	return true
}

// Resolve clears the alert for an event, unless flapping holds it active for now.
func (m *Machine) Resolve(s Step, why string) {
	switch {
	case !m.Active():
	case m.Record.Flapping:
		m.Record.Recovered = cmp.Or(why, "it was reported as resolved")
		m.Observe(s, Clear, "")
	default:
		m.clear(s, Entry{Text: why})
	}
}

// Listen tells an alert on events that they can arrive again: the last one decides its state.
func (m *Machine) Listen(s Step) {
	if m.Active() && m.Record.Recovered != "" {
		m.Observe(s, Clear, "")
	} else {
		m.Observe(s, occurred, "")
	}
}

// Retire closes an alert that its definition no longer watches. One that is active is withdrawn,
// not cleared: nothing says that the problem has ended.
func (m *Machine) Retire(s Step, why string) {
	m.verdict, m.Timer = 0, Timer{}
	if m.Record != nil {
		m.Record.Alarm.Listed = false
	}
	if m.Active() {
		m.Record.Note(s, Entry{Kind: Withdrawn, Text: why})
	}
	if m.Record.Open() {
		m.close(s, why)
	}
}

// Dismiss ends and closes an alert as the action of a user, who declares its state to be normal.
func (m *Machine) Dismiss(s Step, e Entry) {
	if m.Active() {
		m.clear(s, e)
	}
	if m.Record.Open() {
		m.close(s, "")
	}
}

// Pending reports whether the delay is running towards an alert, even if it is paused now.
func (m *Machine) Pending() bool { return !m.Active() && m.Timer.Verdict == Raise }

// timer names something that happens by itself.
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

// next returns the timer that ends first.
func (m *Machine) next(p *Policy) (first timer, at model.Time) {
	consider := func(running bool, t timer, from model.Time, d time.Duration) {
		if !running {
			return
		}
		if end := after(from, d); first == noTimer || end < at {
			first, at = t, end
		}
	}
	r, active := m.Record, m.Active()
	observed := func(d time.Duration) bool { return !p.Sampled || after(m.Timer.Since, d) <= m.seen }
	consider(!active && m.verdict == Raise && !m.Waiting && observed(p.Delay), raiseTimer, m.Timer.Since, p.Delay)
	if !r.Open() {
		return first, at
	}
	trusted := m.verdict != 0 && m.verdict != Unknown
	consider(r.Flapping && trusted, stableTimer, m.Timer.Since, p.FlapWindow)
	consider(active && m.verdict == Clear && !r.Flapping && observed(p.ClearDelay), clearTimer, m.Timer.Since, p.ClearDelay)
	consider(active && m.verdict == Hold && p.ClearAfter > 0, expiryTimer, m.Timer.Since, p.ClearAfter)
	consider(active && r.Expires != 0 && m.Timer.Paused == 0, expiryTimer, r.Expires, 0)
	since := max(m.start(r.Since), m.start(r.WorseAt))
	unattended := r.AcknowledgedBy == "" && r.ShelvedUntil == 0 && r.Maintenance.IsRoot()
	consider(active && unattended && !r.Escalated && p.EscalateAfter > 0, escalateTimer, since, p.EscalateAfter)
	consider(r.ShelvedUntil != 0, unshelveTimer, m.shelvedUntil(), 0)
	consider(!active, closeTimer, m.start(r.ClearedAt), p.CloseAfter)
	return first, at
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
			if m.Waiting = gated && gate.Waits(); !m.Waiting {
				m.raise(s)
			}
		case clearTimer:
			m.clear(s, Entry{Text: r.Recovered})
		case expiryTimer:
			m.clear(s, Entry{Text: "it did not recur in time"})
		case stableTimer:
			r.Flapping, r.Raises = false, nil
			r.Note(s, Entry{Kind: Stable})
		case escalateTimer:
			r.Escalated = true
			r.Note(s, Entry{Kind: Escalated, Text: "not acknowledged within " + s.Policy.EscalateAfter.String()})
		case unshelveTimer:
			r.ShelvedUntil, r.Shelf = 0, Shelf{}
			r.Note(s, Entry{Kind: Unshelved, Text: "the time is up"})
		case closeTimer:
			m.close(s, "")
		case noTimer:
		}
	}
}

// raise begins a new occurrence. The flap history carries over, and shelving unless this one is
// worse; an acknowledgement never does.
func (m *Machine) raise(s Step) {
	r := &Record{Occurrence: Occurrence{Since: s.Now, Count: 1}, Status: Status{Active: true}}
	if old := m.Record; old != nil {
		if old.Open() {
			r.AssignedTo = old.AssignedTo
			m.close(s, "raised again")
		}
		r.Previous, r.Earlier = old.End(), old.recoveries()
		if m.shelvedUntil() > s.Now {
			r.ShelvedAt, r.Shelf, r.SetBack = old.ShelvedAt, old.shelf(old.Severity), old.SetBack
		}
		r.Bookkeeping = old.Bookkeeping
	}
	m.Record = r
	s.Host.Describe(r)
	if r.Shelf.covers(r) {
		r.ShelvedUntil = r.Shelf.Until
	}
	r.Note(s, Entry{Kind: Raised})
	if p := s.Policy; p.FlapCount > 0 {
		r.Raises = slices.DeleteFunc(append(slices.Clone(r.Raises), s.Now), func(t model.Time) bool {
			return after(t, p.FlapWindow) < s.Now || t > s.Now+clockStep
		})
		if len(r.Raises) >= p.FlapCount {
			r.Flapping = true
			r.Note(s, Entry{Kind: Flapping, Text: fmt.Sprintf("raised %d times within %s", len(r.Raises), p.FlapWindow)})
		}
	}
}

func (m *Machine) clear(s Step, e Entry) {
	r := m.Record
	r.Active, r.ClearedAt, r.Expires, r.Flapping = false, s.Now, 0, false
	r.Unknown, r.Behind, r.Recovered = "", model.Root, ""
	r.Peak = Peak{}
	r.Quiet = r.ShelvedUntil > s.Now || !r.Maintenance.IsRoot()
	e.Kind = Cleared
	r.Note(s, e)
	if r.AcknowledgedBy != "" {
		m.close(s, "")
	}
}

func (m *Machine) close(s Step, why string) {
	m.Record.ClosedAt = s.Now
	m.Record.Note(s, Entry{Kind: Closed, Text: why})
}

// Disposable reports whether the record is closed and holds nothing that a later occurrence or
// the event log still needs.
func (m *Machine) Disposable(s Step, logged uint64) bool {
	r := m.Record
	if r == nil || r.Open() || len(r.Due) > 0 || s.Now < max(after(m.start(r.ClosedAt), linger), m.shelvedUntil()) {
		return false
	}
	if r.Alarm.Listed { // it may owe the device an acknowledgement, and must not be raised twice
		return false
	}
	if n := len(r.Raises); n > 0 && s.Now < after(m.start(r.Raises[n-1]), s.Policy.FlapWindow) {
		return false
	}
	return len(r.Timeline) == 0 || r.Timeline[len(r.Timeline)-1].Serial <= logged
}
