package archive

import "time"

// followClock ends all recorded series where the clock has jumped, and continues them at its new
// time. Their last values would otherwise seem to hold through the time that it passed over.
func (r *recorder) followClock() {
	from, to := r.cfg.LastJump()
	if to.Equal(r.jumped) {
		return
	}
	r.jumped = to

	r.mu.Lock()
	defer r.mu.Unlock()
	now := to.UnixMilli()
	r.started, r.through = min(r.started, now), now
	for _, s := range r.series {
		if s.bindings == 0 || s.last.Time == 0 {
			continue
		}
		if s.withholds() {
			r.keep(s, *s.withheld)
		}
		s.fence, s.ahead = 0, 0

		last, end := s.last, from.UnixMilli()
		takenSince := distance(last.Time, now) < distance(last.Time, end)
		if !takenSince {
			end = max(end, last.Time+1)
		}
		r.buffer(s, Point{Time: end, Code: GapNoData})
		if !takenSince {
			last.Time = now
			r.append(s, last)
		}
	}
}

func distance(a, b int64) int64 { return max(a-b, b-a) }

func (c *Config) trustClock() {
	if c.Cutoff == nil {
		c.Cutoff = func(age time.Duration) time.Time { return c.Now().Add(-age) }
	}
	if c.LastJump == nil {
		c.LastJump = func() (from, to time.Time) { return from, to }
	}
}

// cutoff returns the time before which data is older than age.
func (a *Archive) cutoff(age time.Duration) int64 { return a.cfg.Cutoff(age).UnixMilli() }
