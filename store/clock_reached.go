package store

import (
	"cmp"
	"slices"
	"time"
)

// The reached time is the clock's time plus a lead. It keeps running when the clock is set back, so
// that an expired credential does not become valid again. A forward jump of the reached time is a
// leap. Leaps are remembered, because a later backward jump of about the same size shows that the
// leap was an error, and only then does the reached time go back.

const (
	// slew is the ratio of running time to the shrinking of the lead: 1 s in 100 s. A clock that had
	// drifted ahead and was rightly set back is thus trusted again in the end.
	slew = 100
	// leapMemory is how long a leap can still be undone, in addition to its own length.
	leapMemory = 30 * 24 * time.Hour
	maxLeaps   = 32
)

// reachedState distinguishes a clock that has fallen behind from one that was ahead and is corrected.
type reachedState struct {
	Lead    time.Duration `json:"lead,omitempty"`    // how far the reached time is ahead of the clock
	Leaps   []skip        `json:"leaps,omitempty"`   // forward jumps of the reached time; each may have been wrong
	SetBack time.Time     `json:"set_back,omitzero"` // see Store.ClockSetBackFrom
}

// shrinkLead accounts for d of running time.
func (r *reachedState) shrinkLead(d time.Duration) { r.Lead = max(r.Lead-d/slew, 0) }

// applyJump applies a jump of the clock. The reached time goes back only if the jump undoes a leap
// of about the same size.
func (r *reachedState) applyJump(from, to time.Time) {
	reached := from.Add(r.Lead)
	r.Leaps = slices.DeleteFunc(r.Leaps, func(s skip) bool { return reached.Sub(s.Until)-s.Length > leapMemory })

	back := reached.Sub(to)
	undone := slices.IndexFunc(r.Leaps, func(s skip) bool { return back/2 <= s.Length && s.Length/2 <= back })
	switch {
	case back <= 0: // the clock is now ahead of the reached time
		r.Lead = 0
		if reached.Year() >= FirstYear {
			r.addLeap(skip{Until: to, Length: -back})
		}
	case undone >= 0 && to.Year() >= FirstYear: // an earlier leap was an error
		r.Lead = max(back-r.Leaps[undone].Length, 0)
		r.Leaps = slices.Delete(r.Leaps, undone, undone+1)
		if r.SetBack.After(to) {
			r.SetBack = to.Add(r.Lead)
		}
	default: // the clock has fallen behind
		r.Lead = back
		if from.After(to) && from.After(r.SetBack) {
			r.SetBack = from
		}
	}
}

// addLeap records a leap, and forgets the shortest one if there are too many.
func (r *reachedState) addLeap(leap skip) {
	if r.Leaps = append(r.Leaps, leap); len(r.Leaps) > maxLeaps {
		shortest := slices.MinFunc(r.Leaps, func(a, b skip) int { return cmp.Compare(a.Length, b.Length) })
		i := slices.Index(r.Leaps, shortest)
		r.Leaps = slices.Delete(r.Leaps, i, i+1)
	}
}

func (c *clockWatch) reached() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.observe()
	return c.Seen.Add(c.Lead)
}

// Reached returns the time by which credentials are issued and expire. It is the clock's time,
// unless the clock is behind a time that the node has already seen; then it continues from that
// time. Without Config.WatchClock it is now.
func (s *Store) Reached(now time.Time) time.Time {
	if s.clock == nil {
		return now
	}
	return s.clock.reached()
}

// ClockSetBackFrom returns the latest time from which the clock was set back, or zero. Timestamps up
// to that time do not show which of two records is newer.
func (s *Store) ClockSetBackFrom() time.Time {
	if s.clock == nil {
		return time.Time{}
	}
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.observe()
	return s.clock.SetBack
}
