package archive

import (
	"slices"
	"time"
)

// handleClockJump ends all recorded series where the clock has jumped, and continues them at the
// new time. Otherwise their last values would seem to hold throughout the skipped time.
func (r *recorder) handleClockJump() {
	from, to := r.cfg.LastJump()
	setBack := r.cfg.SetBackFrom().UnixMilli()
	now := r.now()

	r.mu.Lock()
	defer r.mu.Unlock()
	var ended []*series
	if !to.Equal(r.jumped) {
		r.jumped = to
		ended = r.endAll(from.UnixMilli(), to.UnixMilli(), GapClock)
	}
	r.setBack.observe(now, setBack)

	for _, s := range ended {
		if to.After(from) { // two gaps with no sample between them mark the time as skipped
			r.buffer(s, Point{Time: to.UnixMilli() - 1, Code: GapClock})
		}
		r.repeatAt(s, to.UnixMilli())
	}
	r.resumeAfterGaps(now)
}

// endAll writes the gaps for a jump or a stall, and returns the series that have no sample from after it.
func (r *recorder) endAll(from, to int64, reason uint16) (ended []*series) {
	r.started, r.through = min(r.started, to), to
	for _, s := range r.series {
		if !s.isLive() {
			continue
		}
		if s.withholds() {
			r.storeSample(s, *s.withheld)
		}
		s.fence, s.ahead = 0, 0

		end := from
		if distance(s.last.Time, to) >= distance(s.last.Time, from) {
			end = max(end, s.last.Time+1)
			ended = append(ended, s)
		}
		r.buffer(s, Point{Time: end, Code: reason})
	}

	r.setBack.endStretches()
	if to < from {
		r.setBack.futureGaps = append(r.setBack.futureGaps, from)
	}
	return ended
}

// resumeAfterGaps repeats the last value of each series once the clock has passed a time from which
// it was set back. Otherwise the gap at that time would end a value that has not changed since.
func (r *recorder) resumeAfterGaps(now int64) {
	r.setBack.futureGaps = slices.DeleteFunc(r.setBack.futureGaps, func(end int64) bool {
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

// repeatAt appends the last point of a series again, at another time.
func (r *recorder) repeatAt(s *series, at int64) {
	last := s.last
	last.Time = at
	r.append(s, last)
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

// defaultClockFuncs fills in the missing clock functions with ones that assume a correct clock.
func (c *Config) defaultClockFuncs() {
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
