package archive

import (
	"slices"
	"time"
)

// followClock ends all recorded series where the clock has jumped, and continues them at its new
// time. Their last values would otherwise seem to hold through the time that it passed over.
func (r *recorder) followClock() {
	from, to := r.cfg.LastJump()
	setBack, now := r.cfg.SetBackFrom().UnixMilli(), r.now()

	r.mu.Lock()
	defer r.mu.Unlock()
	var ended []*series
	if !to.Equal(r.jumped) {
		r.jumped = to
		ended = r.endAll(from.UnixMilli(), to.UnixMilli())
	}
	r.behind.look(now, setBack)

	for _, s := range ended {
		if to.After(from) { // with no sample between the two gaps, the time was skipped
			r.buffer(s, Point{Time: to.UnixMilli() - 1, Code: GapClock})
		}
		r.repeatAt(s, to.UnixMilli())
	}
	r.overtake(now)
}

// endAll writes the gaps for a jump, and returns the series that have no sample from after it.
func (r *recorder) endAll(from, to int64) (ended []*series) {
	r.started, r.through = min(r.started, to), to
	for _, s := range r.series {
		if !s.isLive() {
			continue
		}
		if s.withholds() {
			r.keep(s, *s.withheld)
		}
		s.fence, s.ahead = 0, 0

		end := from
		if distance(s.last.Time, to) >= distance(s.last.Time, from) {
			end, ended = max(end, s.last.Time+1), append(ended, s)
		}
		r.buffer(s, Point{Time: end, Code: GapClock})
	}

	r.behind.leave()
	if to < from {
		r.behind.ends = append(r.behind.ends, from)
	}
	return ended
}

// overtake continues the series once the clock has passed a time from which it was set back. The gap
// there would otherwise end a value that has not changed since.
func (r *recorder) overtake(now int64) {
	r.behind.ends = slices.DeleteFunc(r.behind.ends, func(end int64) bool {
		if now <= end+maxLead {
			return false
		}
		for _, s := range r.series {
			if s.isLive() && s.last.Time <= end && !s.withholds() {
				r.repeatAt(s, max(now, s.fence+1))
			}
		}
		return true
	})
}

func (s *series) isLive() bool { return s.bindings > 0 && s.last.Time != 0 }

func (r *recorder) repeatAt(s *series, at int64) {
	last := s.last
	last.Time = at
	r.append(s, last)
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

func (c *Config) trustClock() {
	if c.Cutoff == nil {
		c.Cutoff = func(age time.Duration) time.Time { return c.Now().Add(-age) }
	}
	if c.LastJump == nil {
		c.LastJump = func() (from, to time.Time) { return from, to }
	}
	if c.SetBackFrom == nil {
		c.SetBackFrom = func() time.Time { return time.Time{} }
	}
}

// cutoff returns the time before which data is older than age.
func (a *Archive) cutoff(age time.Duration) int64 { return a.cfg.Cutoff(age).UnixMilli() }
