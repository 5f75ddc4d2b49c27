package lifecycle

import (
	"cmp"
	"fmt"
	"slices"
	"time"

	"banyan/internal/fault"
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

// InputSilent is the reason for Unknown if the input is overdue by its learned rhythm. Routes do not send
// that change: the pause may be normal, and blind-limit reports one that is not. Other nodes compare the text.
const InputSilent = "its input has stopped reporting"

// Persists reports whether trusted input shows that an active alert has not recovered.
func (v Verdict) Persists() bool { return v == Raise || v == Hold }

// trusted reports whether there is a verdict, and its input was good.
func (v Verdict) trusted() bool { return v != 0 && v != Unknown }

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
	now     model.Time // the time of the latest Tick or NoteSetBack
}

// Gate is a Host that can put off raising an alert whose delay is over.
type Gate interface{ Waits() bool }

// Witness is a Host that may hold an alert active after its fault has ceased.
type Witness interface {
	// Ceased returns when that was, or zero.
	Ceased() model.Time
}

// Timer measures for how long a verdict was observed. Input that cannot be trusted pauses it, and
// only another trusted verdict resets it.
type Timer struct {
	Verdict Verdict    `json:"verdict,omitempty"`
	Since   model.Time `json:"since,omitempty"` // moved on by the length of each pause
	Paused  model.Time `json:"paused,omitempty"`
	First   model.Time `json:"first,omitempty"` // Since before it was moved; zero until then
}

// firstSeen returns when the verdict was first observed, or zero unless that was before now.
func (t *Timer) firstSeen(now model.Time) model.Time {
	if first := cmp.Or(t.First, t.Since); first < now {
		return first
	}
	return 0
}

// see applies a verdict to the timers.
func (m *Machine) see(now model.Time, v Verdict) {
	m.verdict = v
	m.seen = now
	if gap := m.Timer.See(now, v); m.Active() && m.Record.Expires != 0 {
		m.Record.Expires += gap
	}
}

// Skip excludes a period without observations from a running timer.
func (t *Timer) Skip(length, now model.Time) {
	if t.Verdict != 0 && t.Paused == 0 && t.Since < now {
		t.First = cmp.Or(t.First, t.Since)
		t.Since = min(t.Since+length, now)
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
		t.First = cmp.Or(t.First, t.Since)
		t.Since += gap
		t.Paused = 0
		if fault.Planted(fault.GapResetsDelay) {
			t.Since = now
		}
	}
	if v != t.Verdict || t.Since > now+clockStep {
		*t = Timer{Verdict: v, Since: now}
	}
	return gap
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
		m.Record.Recovered = ""
		m.Record.Expires = 0 // the caller sets a new expiry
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

// Listen resumes an alert on events once events can arrive again. The last event decides its state.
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
	m.verdict = 0
	m.Timer = Timer{}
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

// raise begins a new occurrence. The flap history carries over, and shelving unless this one is
// worse or of another device; an acknowledgement never does.
func (m *Machine) raise(s Step) {
	r := &Record{Occurrence: Occurrence{Since: s.Now, Count: 1}, Status: Status{Active: true}}
	if m.Timer.Verdict == Raise {
		r.Began = m.Timer.firstSeen(s.Now)
	}
	heir, isHeir := s.Host.(Heir)
	if old := m.Record; old != nil {
		isReplaced := isHeir && heir.IsReplaced()
		if old.Open() {
			if !isReplaced {
				r.AssignedTo = old.AssignedTo
			}
			m.close(s, "raised again")
		}
		r.Predecessors = old.predecessorsOfNext()
		if m.shelvedUntil() > s.Now && !isReplaced {
			r.ShelvedAt = old.ShelvedAt
			r.Shelf = old.shelf(old.Severity)
			r.SetBack = old.SetBack
		}
		r.Bookkeeping = old.Bookkeeping
	}

	m.Record = r
	s.Host.Describe(r)
	if r.Shelf.covers(r) {
		r.ShelvedUntil = r.Shelf.Until
	}
	r.Note(s, Entry{Kind: Raised})
	r.countRaise(s)
	if isHeir {
		for _, a := range heir.Inherited(r) {
			_ = m.Act(s, a) // one that is no longer valid, such as a shelf that has ended, is left out
		}
	}
}

// Heir is a Host whose alerts may continue those of another node, or those from before a removal.
type Heir interface {
	// IsReplaced reports whether the machine's record is of an earlier device at the same path.
	IsReplaced() bool
	// Inherited returns the actions with which a new occurrence begins.
	Inherited(r *Record) []Action
}

// countRaise adds a raise to the flap history, and marks the alert as flapping if there are too many.
func (r *Record) countRaise(s Step) {
	p := s.Policy
	if p.FlapCount <= 0 {
		return
	}

	r.Raises = slices.DeleteFunc(append(slices.Clone(r.Raises), s.Now), func(t model.Time) bool {
		return after(t, p.FlapWindow) < s.Now || t > s.Now+clockStep
	})
	if len(r.Raises) >= p.FlapCount {
		r.Flapping = true
		r.Note(s, Entry{Kind: Flapping, Text: fmt.Sprintf("raised %d times within %s", len(r.Raises), p.FlapWindow)})
	}
}

func (m *Machine) clear(s Step, e Entry) {
	r := m.Record
	r.Active = false
	r.ClearedAt = s.Now
	r.Quiet = r.ShelvedUntil > s.Now || !r.Maintenance.IsRoot()

	// These apply only while it is active.
	r.Expires = 0
	r.Flapping = false
	r.Unknown = ""
	r.Behind = model.Root
	r.Recovered = ""
	r.Peak = Peak{}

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
	switch {
	case r == nil, r.Open():
		return false

	// A corrective action has no outcome yet.
	case len(r.Due) > 0:
		return false

	// It has only just closed, or its shelving would cover the next occurrence.
	case s.Now < after(m.start(r.ClosedAt), linger), s.Now < m.shelvedUntil():
		return false

	// It may owe the device an acknowledgement, and must not be raised twice.
	case r.Alarm.Listed:
		return false

	// Its last raise still counts towards flapping.
	case len(r.Raises) > 0 && s.Now < after(m.start(r.Raises[len(r.Raises)-1]), s.Policy.FlapWindow):
		return false
	}
	return len(r.Timeline) == 0 || r.Timeline[len(r.Timeline)-1].Serial <= logged
}
