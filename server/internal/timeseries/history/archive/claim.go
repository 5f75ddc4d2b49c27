package archive

import (
	"cmp"
	"context"
	"errors"
	"math"
	"slices"

	"banyan/model"
	"banyan/server/internal/timeseries/history/archive/codec"
	"banyan/server/internal/timeseries/history/archive/disk"
	"banyan/server/internal/timeseries/history/archive/fill"
)

// claimed is what Take has to do for a reading.
type claimed struct {
	recorded bool         // a policy wants it, so its sender waits for a commit
	late     fill.Reading // its time is 0 unless the commit has to fit it in
	lead     int64        // how far its series is ahead of the clock
}

// maxAhead is how far a series can be ahead of the clock: by a sender's clock, and by a burst.
const maxAhead = 60_000 + 2*maxLead

// clock returns the present for a series. It stands still at a point that is ahead of the node's
// clock, so that what happens next is stored after that point.
func (s *series) clock(now int64) int64 {
	if s.ahead > now && s.ahead-now <= maxAhead {
		return s.ahead
	}
	return now
}

// claim takes a reading over from the recorder, which will find it in the ring before head. One that
// continues its series goes straight into the buffer. mu is held.
func (a *Archive) claim(r *Reading, head uint64, now int64) (c claimed, err error) {
	s, settings := a.inMemory(r.Key), a.settings.Load()
	rule := settings.RuleOf(r.Key)
	needsPlace := s == nil || !s.placed()
	switch {
	case !rule.Record || !Recordable(r.Key.Type) || !settings.Reaches(r.Key.Path):
		return c, nil
	case needsPlace && a.status.Full && a.status.Series+a.reserved >= settings.MaxSeries:
		return c, model.Errorf(model.KindExhausted, "%s is not recorded: history has reached max_series of /history/storage", r.Key.Name)
	case a.buffered >= settings.bufferLimit():
		return c, model.Errorf(model.KindUnavailable, "history cannot be written fast enough")
	case s == nil:
		s = &series{}
		a.rekey(s, r.Key)
	}
	p, hold := r.Point, cmp.Or(r.Hold, defaultHold)
	if len(p.Text) > MaxText {
		p = Point{Time: p.Time, Code: GapTooLong}
	}
	if r.Timed && p.Time > s.clock(now) {
		s.ahead = p.Time
	}
	sameMillisecond := r.Source != s.source && millis(r.Source) == millis(s.source)
	s.untimed = s.untimed || !r.Timed
	amongUntimed := s.untimed && now-p.Time < maxAhead // one of those may have got its time
	if rule.KeepsSameTime || sameMillisecond || amongUntimed {
		r.Claim = fill.Claim{}
	}
	if r.Claim.Corrects {
		r.Claim.Prompt = s.arrival.next(p.Time, now) && !rule.ExpectsCorrections
	}
	if other := a.retyped(r.Key); other != nil {
		s.fence = max(s.fence, other.last.Time, other.fence)
	}

	if now = s.clock(now); r.Current {
		if c = a.claimCurrent(s, rule, r, p, head, now); c.late.Time == p.Time {
			c.late.Claim = r.Claim
		}
		if r.Timed { // only a sender's own times can show that nothing was missed before
			c.late.Hold = hold
		}
		return c, nil
	}
	until := fill.ValidUntil(p.Time, hold, now)
	if r.Published {
		s.taken, s.source = head, r.Source
	}
	if err := rule.checkAge(r.Key.Type, p.Time, now); err != nil {
		return c, err
	}
	takesOver := p.Time > s.last.Time || s.last.Silent()
	if r.Published && until > s.last.Time && takesOver {
		s.last = Point{Time: until, Code: GapNoData}
		s.withheld = nil
		s.fence = max(s.fence, until)
	}
	if r.Claim.Corrects { // the next one with this time must not overtake it
		s.fence = max(s.fence, p.Time)
	}
	return claimed{recorded: true, late: fill.Reading{Point: p, Hold: hold, Until: until, Claim: r.Claim}}, nil
}

// claimCurrent is claim for a reading that is the live value now.
func (a *Archive) claimCurrent(s *series, rule *Rule, r *Reading, p Point, head uint64, now int64) (c claimed) {
	c.recorded = true
	end := max(s.last.Time, s.fence, a.recorder.started)
	if end >= now+2*maxLead { // the clock was set back
		end, s.fence = 0, 0
	}
	sameSourceTime := r.Timed && millis(r.Source) == millis(s.source)
	again := sameSourceTime && s.since != 0 && !s.last.Silent()
	settled := p == s.last && s.fence < p.Time
	corrects := r.Claim.Corrects && p.Time <= s.last.Time && !settled
	implausibleTime := p.Time <= end || p.Time > now || p.Time < now-Hour
	switch {
	case again && corrects && r.Claim.Yields: // the recorder will note that the live value is bad
		return c
	case again && corrects:
		s.taken, s.fence = head, max(s.fence, s.last.Time)
		c.late = fill.Reading{Point: p, Until: max(now, end) + 1, Live: true}
		return c
	case again && p.SameAs(s.last):
		if s.taken, s.source = head, r.Source; s.last.Time <= s.fence { // it was left to a commit, which may have failed
			c.late = fill.Reading{Point: s.last, Until: max(now, end) + 1, Live: true}
		}
		return c
	case again: // the sender's clock is coarser than its readings
		p.Time = max(p.Time, s.last.Time+1)
	case !r.Timed && implausibleTime, rule.checkAge(r.Key.Type, p.Time, now) != nil:
		p.Time = max(now, end+1)
	}
	// The first reading of a backlog may show that nothing was missed since the last mark of silence.
	backlog := r.Timed && s.last.Silent() && p.Time < now-2*maxLead
	// A burst of the previous run may have used this millisecond, which only the journal can tell.
	contested := !a.recovered && (a.recorder.started == 0 || now < a.recorder.started+2*maxLead)
	switch {
	case p.Time > end && rule.thins(s, p):
		return c
	case p.Time > end && !backlog && !contested:
		a.buffer(s, p)
		a.status.Samples++
		c.lead = p.Time - now
	case p.Time <= s.last.Time && !s.last.Silent():
		// History has something newer. The recorder will note that this is the live value all the same,
		// unless it expires by itself: a sum would count it twice.
		if r.Claim.Corrects && r.Hold >= maxLead {
			s.taken, s.source = head, r.Source
		}
		c.late = fill.Reading{Point: p, Until: fill.ValidUntil(p.Time, cmp.Or(r.Hold, defaultHold), now)}
		return c
	default:
		c.late = fill.Reading{Point: p, Until: max(now, end) + 1, Live: true}
		s.fence = max(end, p.Time)
	}
	s.taken = head
	s.source = r.Source
	s.last = p
	s.withheld = nil
	s.since = cmp.Or(s.since, p.Time)
	return c
}

// thins reports whether a sample is one that the rule leaves out or delays. That is the recorder's job.
func (r *Rule) thins(s *series, p Point) bool {
	if s.since == 0 || s.unitDue || p.Code != s.last.Code {
		return false
	}
	tooSoon := r.Interval > 0 && p.Time-s.last.Time < r.Interval.Milliseconds()
	return tooSoon || r.Deadband > 0 && r.withinDeadband(s, &p)
}

// withinDeadband reports whether a sample is a number that differs from the last one of its series
// by at most the deadband.
func (r *Rule) withinDeadband(s *series, p *Point) bool {
	t := s.key.Type
	return Numeric(t) && t != model.TypeBool && math.Abs(p.Number(t)-s.last.Number(t)) <= r.Deadband
}

// fenceOff keeps Take from appending a reading at a time that an addition is about to use.
func (a *Archive) fenceOff(add Addition) {
	a.mu.Lock()
	defer a.mu.Unlock()
	if s := a.inMemory(*add.Key); s != nil {
		for _, p := range add.Points {
			if !p.IsGap() {
				s.fence = max(s.fence, p.Time)
			}
		}
	}
}

// inserted tells the recorder where insertions have changed the end of a series.
func (a *Archive) inserted(all []insertion) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, in := range all {
		s, last := a.inMemory(in.key), in.points[len(in.points)-1]
		if s == nil || s.bindings <= 0 {
			continue
		}
		extendsSeries := last.Time > s.last.Time && last.Time >= s.fence
		if extendsSeries || s.last.Silent() && slices.Contains(in.hidden, s.last.Time) {
			s.last = last
		}
	}
}

// maxLookBack is how many marks of silence in a row are looked through for the sample before them.
const maxLookBack = 16

// endsWithSeparateSamples reports whether the last two points are not silent, and are more than a
// millisecond apart.
func endsWithSeparateSamples(points []Point) bool {
	n := len(points)
	if n < 2 {
		return false
	}
	previous, last := &points[n-2], &points[n-1]
	return !last.Silent() && !previous.Silent() && last.Time > previous.Time+1
}

// around returns the stored points next to each of some ordered times: from the last one before it
// that is not silent to the first such one after it. The disk lock is held.
func around(ctx context.Context, v *disk.View, times []Point) (near []Point, err error) {
	v.Newest = Point{} // it may stand for a reading that is still to be stored
	for len(times) > 0 && err == nil {
		from := times[0].Time
		for n, more := 0, true; more && n < maxLookBack && err == nil; n++ {
			more = false
			err = v.Scan(ctx, from, from, func(p Point) bool {
				from, more = p.Time, p.Silent()
				return false
			})
		}
		// idle counts the points since the last of the times. A long stretch of them is jumped over.
		idle, given, rest := 0, len(times), []Point(nil)
		err = cmp.Or(err, v.Scan(ctx, from, math.MaxInt64, func(p Point) bool {
			n := len(near)
			for ; len(times) > 0 && times[0].Time <= p.Time; times = times[1:] {
				idle = 0
			}
			idle++
			if idle > 3 && !p.Silent() && endsWithSeparateSamples(near) {
				if len(times) == 0 || idle > disk.BlockRows && len(times) < given {
					rest = times
					return false
				}
				near = near[:n-1]
			}
			near = append(near, p)
			return true
		}))
		times = rest
	}
	if errors.Is(err, codec.ErrDamaged) {
		err = nil // the merge drops such a block
	}
	return codec.InOrder(near), err
}
