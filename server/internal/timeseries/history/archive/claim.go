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

// claimResult is what remains for Take to do with a reading.
type claimResult struct {
	recorded bool         // a policy wants it, so its sender waits for a commit
	late     fill.Reading // the reading, if the commit has to insert it; otherwise its time is 0
	lead     int64        // how far its series is ahead of the clock
}

// maxAhead is how far a series can be ahead of the node's clock, because of a sender's clock or a burst.
const maxAhead = 60_000 + 2*maxLead

// clock returns the current time for a series. If the series has a point ahead of the node's clock,
// it returns the time of that point, so that later events are stored after it.
func (s *series) clock(now int64) int64 {
	if s.ahead > now && s.ahead-now <= maxAhead {
		return s.ahead
	}
	return now
}

// claim handles a reading that a sender has handed to Take. The same reading is in the ring before
// position head, and setting s.taken makes the recorder skip it there. A reading that continues its
// series goes straight into the buffer. Any other is returned as late, for the commit to insert.
// mu is held.
func (a *Archive) claim(r *Reading, head uint64, now int64) (c claimResult, err error) {
	s, settings := a.inMemory(r.Key), a.settings.Load()
	rule := settings.RuleOf(r.Key)
	needsAdmission := s == nil || !s.admitted()
	switch {
	case !rule.Record || !Recordable(r.Key.Type) || !settings.Reaches(r.Key.Path):
		return c, nil
	case needsAdmission && a.status.Full && a.status.Series+a.reserved >= settings.MaxSeries:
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

	// Decide whether the reading may correct a stored one with the same time.
	sameMillisecond := r.Source != s.source && millis(r.Source) == millis(s.source)
	if !r.Timed {
		s.arrival.noteUntimed()
	}
	amongUntimed := s.arrival.hadUntimed() && now-p.Time < maxAhead // an untimed reading may have got the same time
	if rule.KeepsSameTime || sameMillisecond || amongUntimed {
		r.Claim = fill.Claim{}
	}
	if r.Claim.Corrects {
		r.Claim.Prompt = s.arrives(&p, r.Claim.Nth, now) && !rule.ExpectsCorrections
		r.Claim.Adds = r.Claim.Prompt && rule.KeepsPrompt
	}
	if other := a.retyped(r.Key); other != nil {
		s.fence = max(s.fence, other.last.Time, other.fence)
	}

	now = s.clock(now)
	if r.Current {
		if c = a.claimCurrent(s, rule, r, p, head, now); c.late.Time == p.Time {
			c.late.Claim = r.Claim
		}
		if r.Timed { // only a sender's own times can show that nothing was missed before
			c.late.Hold = hold
		}
		return c, nil
	}

	// The reading is too old to be the live value, so it is always late.
	until := fill.ValidUntil(p.Time, hold, now)
	if r.Published {
		s.takenUntil, s.source = head, r.Source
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
	if r.Claim.Corrects { // keep the next reading with this time from being appended before this one
		s.fence = max(s.fence, p.Time)
	}
	return claimResult{recorded: true, late: fill.Reading{Point: p, Hold: hold, Until: until, Claim: r.Claim}}, nil
}

// claimCurrent is the part of claim for a reading that is now the live value.
func (a *Archive) claimCurrent(s *series, rule *Rule, r *Reading, p Point, head uint64, now int64) (c claimResult) {
	c.recorded = true
	end := max(s.last.Time, s.fence, a.recorder.started)
	if end >= now+2*maxLead { // the clock was set back
		end, s.fence = 0, 0
	}

	// Handle a reading that has the same time as the previous one, or no usable time.
	sameSourceTime := r.Timed && millis(r.Source) == millis(s.source)
	sameAsPrevious := sameSourceTime && s.since != 0 && !s.last.Silent()
	settled := p == s.last && s.fence < p.Time
	corrects := r.Claim.Corrects && p.Time <= s.last.Time && !settled
	implausibleTime := p.Time <= end || p.Time > now || p.Time < now-Hour
	switch {
	case sameAsPrevious && corrects && r.Claim.Yields: // the recorder will note that the live value is bad
		return c
	case sameAsPrevious && corrects:
		s.takenUntil, s.fence = head, max(s.fence, s.last.Time)
		c.late = fill.Reading{Point: p, Until: max(now, end) + 1, Live: true}
		return c
	case sameAsPrevious && p.SameAs(s.last):
		s.takenUntil, s.source = head, r.Source
		if s.last.Time <= s.fence { // it was left to a commit, which may have failed
			c.late = fill.Reading{Point: s.last, Until: max(now, end) + 1, Live: true}
		}
		return c
	case sameAsPrevious: // the sender's clock is coarser than its readings
		p.Time = max(p.Time, s.last.Time+1)
		if p.Good() && s.last.Good() {
			a.noteSameTime(r.Key, p.Time-1, p.Time)
		}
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
		// History has a newer sample, so this one is late. The recorder will still record that it is
		// the live value, unless the reading expires by itself: a sum would then count it twice.
		if r.Claim.Corrects && r.Hold >= maxLead {
			s.takenUntil, s.source = head, r.Source
		}
		c.late = fill.Reading{Point: p, Until: fill.ValidUntil(p.Time, cmp.Or(r.Hold, defaultHold), now)}
		return c
	default:
		c.late = fill.Reading{Point: p, Until: max(now, end) + 1, Live: true}
		s.fence = max(end, p.Time)
	}
	s.takenUntil = head
	s.source = r.Source
	s.last = p
	s.withheld = nil
	s.since = cmp.Or(s.since, p.Time)
	return c
}

// thins reports whether the rule drops or delays a sample. Such samples are left to the recorder.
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

// reserveTimes keeps Take from appending a reading at a time that an addition is about to use.
func (a *Archive) reserveTimes(add Addition) {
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

// noteInserted updates the last point of each recorded series whose end an insertion has changed.
func (a *Archive) noteInserted(all []insertion) {
	a.mu.Lock()
	defer a.mu.Unlock()
	for _, in := range all {
		s := a.inMemory(in.key)
		last := in.points[len(in.points)-1]
		if s == nil || s.bindings <= 0 {
			continue
		}
		extendsSeries := last.Time > s.last.Time && last.Time >= s.fence
		if extendsSeries || s.last.Silent() && slices.Contains(in.hidden, s.last.Time) {
			s.last = last
		}
	}
}

// maxLookBack is how many consecutive marks of silence are skipped to find the sample before them.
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

// pointsAround returns the stored points around each of the given times, which are in order: from
// the last point before the time that is not silent, to the first such point after it. The disk
// lock is held.
func pointsAround(ctx context.Context, v *disk.View, times []Point) (near []Point, err error) {
	v.Newest = Point{} // it may stand for a reading that is still to be stored
	for len(times) > 0 && err == nil {
		// Step back to the last point that is not silent.
		from := times[0].Time
		for n, more := 0, true; more && n < maxLookBack && err == nil; n++ {
			more = false
			err = v.Scan(ctx, from, from, func(p Point) bool {
				from, more = p.Time, p.Silent()
				return false
			})
		}
		// idle counts the points since the last of the times was passed. After many such points, the
		// scan stops and starts again at the next time.
		idle := 0
		given := len(times)
		rest := []Point(nil)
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
