package store

import (
	"cmp"
	"slices"
	"time"
)

const (
	// slew is by how much the running time is divided to shrink the lead. A clock that had drifted
	// ahead, and was set back for good reason, is thus believed in the end.
	slew = 100
	// leapMemory is for how much longer than its length a leap can be taken back.
	leapMemory = 30 * 24 * time.Hour
	maxLeaps   = 32
)

// reachedState tells a clock that has fallen behind from one that was ahead and is corrected.
type reachedState struct {
	Lead    time.Duration `json:"lead,omitempty"`    // of the reached time over the clock
	Leaps   []skip        `json:"leaps,omitempty"`   // of the reached time; each may have been wrong
	SetBack time.Time     `json:"set_back,omitzero"` // see Store.ClockSetBackFrom
}

func (r *reachedState) run(d time.Duration) { r.Lead = max(r.Lead-d/slew, 0) }

// follow applies a jump of the clock. The reached time goes back only by a leap of about that size.
func (r *reachedState) follow(from, to time.Time) {
	reached := from.Add(r.Lead)
	r.Leaps = slices.DeleteFunc(r.Leaps, func(s skip) bool { return reached.Sub(s.Until)-s.Length > leapMemory })

	back := reached.Sub(to)
	undone := slices.IndexFunc(r.Leaps, func(s skip) bool { return back/2 <= s.Length && s.Length/2 <= back })
	switch {
	case back <= 0:
		r.Lead = 0
		if reached.Year() >= firstYear {
			r.remember(skip{Until: to, Length: -back})
		}
	case undone >= 0 && to.Year() >= firstYear:
		r.Lead = max(back-r.Leaps[undone].Length, 0)
		r.Leaps = slices.Delete(r.Leaps, undone, undone+1)
		if r.SetBack.After(to) {
			r.SetBack = to.Add(r.Lead)
		}
	default:
		r.Lead = back
		if from.After(to) && from.After(r.SetBack) {
			r.SetBack = from
		}
	}
}

func (r *reachedState) remember(leap skip) {
	if r.Leaps = append(r.Leaps, leap); len(r.Leaps) > maxLeaps {
		shortest := slices.MinFunc(r.Leaps, func(a, b skip) int { return cmp.Compare(a.Length, b.Length) })
		i := slices.Index(r.Leaps, shortest)
		r.Leaps = slices.Delete(r.Leaps, i, i+1)
	}
}

func (c *clockWatch) reached() time.Time {
	c.mu.Lock()
	defer c.mu.Unlock()
	c.look()
	return c.Seen.Add(c.Lead)
}

// Reached returns the time by which credentials are issued and expire. It is the clock's, unless
// that is behind a time which the node has already seen: then it runs on from there. Without
// Config.WatchClock it is now.
func (s *Store) Reached(now time.Time) time.Time {
	if s.clock == nil {
		return now
	}
	return s.clock.reached()
}

// ClockSetBackFrom returns the latest time from which the clock has fallen behind, or zero. What is
// dated before it may be newer than what is dated then.
func (s *Store) ClockSetBackFrom() time.Time {
	if s.clock == nil {
		return time.Time{}
	}
	s.clock.mu.Lock()
	defer s.clock.mu.Unlock()
	s.clock.look()
	return s.clock.SetBack
}
