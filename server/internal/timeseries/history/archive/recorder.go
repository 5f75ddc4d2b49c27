package archive

import (
	"context"
	"math"
	"sync/atomic"
	"time"

	"banyan/model"
	"banyan/tree"
)

const (
	// readEvery spares publishers from waking the recorder for each batch.
	readEvery = 10 * time.Millisecond
	// burst is for how many seconds' worth of MaxRate the recorder can save up.
	burst = 5
	// skippedCost is what a sample that a rule leaves out counts against MaxRate.
	skippedCost = 0.1
	// maxLead is how far a burst may push times ahead of the clock, at a millisecond a sample.
	maxLead = 1000
)

// recorder reads the ring into the buffers. Its fields belong to its goroutine.
type recorder struct {
	*Archive
	reader *tree.Reader
	wake   chan struct{}
	resume atomic.Uint64 // the ring's head at the first change of the tree since the recorder last looked
	binder

	started     int64
	unread      uint64  // position of the first sample that was not recorded yet
	through     int64   // publication time of the last sample that was read in order
	credit      float64 // samples that may still be recorded
	refilled    time.Time
	jumped      time.Time // to when the clock last jumped
	withholding []*series
	committed   <-chan struct{} // of late samples that a scrape waits for; may be nil
}

func (r *recorder) init(a *Archive) {
	r.Archive, r.wake, r.started = a, make(chan struct{}, 1), a.now()
	r.reader = a.cfg.Tree.NewReaderOn(r.wake)
	_, r.jumped = a.cfg.LastJump()
	r.leftOut = map[model.ContextID]leftOut{}
	r.rates.bySchema = map[model.SchemaHash][]int{}
	r.exactRules = map[Rule]*Rule{}
	// Opening the file, binding a site's variables or a busy CPU can stall it for seconds, and devices
	// are polled meanwhile.
	r.reader.Hold()
}

// TreeChanged must be called when own contexts have changed. It does not block.
func (a *Archive) TreeChanged() {
	a.recorder.resume.CompareAndSwap(0, a.cfg.Tree.Head())
	signal(a.recorder.wake)
}

func (r *recorder) run(ctx context.Context) {
	defer r.reader.Close()
	for idle := true; ; {
		if from := r.resume.Swap(0); idle && from != 0 {
			r.reader.ReadFrom(from)
		} else if idle {
			r.reader.ReadFrom(r.cfg.Tree.Head())
		}
		caughtUp := r.drain()
		stopping := ctx.Err() != nil
		r.settle(stopping)
		if stopping {
			return
		}
		if idle = r.bound.Empty() && len(r.retired) == 0; !caughtUp && !idle {
			r.shed(ctx)
		} else {
			r.wait(ctx, idle)
		}
	}
}

// wait returns when there may be work. With nothing to record, samples do not wake the recorder.
func (r *recorder) wait(ctx context.Context, idle bool) {
	var again <-chan time.Time
	if len(r.withholding) > 0 || r.roomFreed.Load() {
		again = time.After(time.Second)
	}
	if idle {
		r.reader.Rest()
	} else if sleep(ctx, readEvery) {
		r.reader.Wake()
	}
	select {
	case <-r.wake:
	case <-again:
	case <-r.committed:
	case <-ctx.Done():
	}
}

// shed lets go of the ring until there is credit again, and continues with the latest sample of each
// variable. Publishers never wait for the recorder, and the ring does not grow for it.
func (r *recorder) shed(ctx context.Context) {
	r.reader.Rest()
	sleep(ctx, time.Duration(min(1-r.credit/float64(r.applied.MaxRate), burst)*float64(time.Second)))
	r.reader.ConflateFrom(r.reader.Position())
}

// drain records what was published before the call. It returns false if it ran out of credit.
func (r *recorder) drain() bool {
	r.unread = r.reader.Position()
	r.followClock()
	r.follow()
	rate := float64(r.applied.MaxRate)
	r.credit = min(r.credit+time.Since(r.refilled).Seconds()*rate, burst*rate)
	r.refilled = time.Now()
	for head := r.cfg.Tree.Head(); ; {
		run, more := r.reader.Next()
		if !more {
			return true
		}
		r.unread = run.First
		r.follow() // a context is in the tree before its samples are in the ring
		if len(r.retired) > 0 && (run.Lapped || !r.cfg.Tree.Holds(run.First-1)) {
			r.retiredAt = 0 // their slots may belong to others by now
		}
		r.recordRun(&run)
		if !r.reader.Walking() && (r.credit < 0 || run.Next >= head) {
			return r.credit >= 0
		}
	}
}

func (r *recorder) recordRun(run *tree.Run) {
	r.mu.Lock()
	defer r.mu.Unlock()
	for i, slot := range run.Slots {
		if len(r.retired) > 0 && run.First+uint64(i) >= r.retiredAt {
			r.release()
		}
		s := r.slots.at(slot)
		if s == nil {
			continue
		}
		alreadyTaken := run.First+uint64(i) < s.taken
		if run.Lapped {
			alreadyTaken = run.Versions[i] <= s.taken
		}
		if alreadyTaken {
			continue
		}
		// Before its first sample, a series has no value that a gap would have to end. The first polls of a
		// whole site come at once, and overtake a recorder that is still binding their variables.
		if published := millis(run.Owner[i]); run.Lapped && s.since != 0 && published-r.through >= s.rule.Interval.Milliseconds() {
			r.lose(s, min(r.through, published-1), GapOverload)
		}
		r.formerUnit = slot != s.ringSlot
		p := s.rounded(pointAt(run, i, s.key.Type))
		if s.key.scraped {
			r.recordScraped(s, p, run.Source[i], millis(run.Owner[i]), positionAt(run, i))
		} else {
			r.record(s, p, run.Source[i], millis(run.Owner[i]))
		}
		r.formerUnit = false
	}
	if n := len(run.Owner); n > 0 && !run.Lapped && run.Slots[n-1] != tree.NoSlot {
		r.through = millis(run.Owner[n-1])
	}
	if r.isCrowded() {
		signal(r.crowded)
	}
}

func millis(t model.Time) int64 { return int64(t) / 1e6 }

// positionAt returns where in the ring a sample of a run was published.
func positionAt(run *tree.Run, i int) uint64 {
	if run.Lapped {
		return run.Versions[i] - 1
	}
	return run.First + uint64(i)
}

// pointAt returns a sample of a run, without a time. The type spares a number the look at Boxed,
// which would miss the CPU's cache.
func pointAt(run *tree.Run, i int, t model.Type) Point {
	p := Point{Code: run.Quality[i]}
	switch {
	case p.Code&tree.NoValue != 0:
	case t.IsScalar() || run.Boxed == nil || run.Boxed[i].Type().IsScalar():
		p.Bits = run.Bits[i]
	case run.Boxed[i].Type() == model.TypeString:
		p.Text = run.Boxed[i].Text()
	default:
		p.Text = string(run.Boxed[i].Bytes())
	}
	return p
}

// record gives a sample its time and applies the rule of its series. mu is held.
//
// The time is the device's if that is plausible: new, not in the future, and less than an hour old.
// Otherwise it is the time of publication, as for a failure, which repeats the old source time.
func (r *recorder) record(s *series, p Point, source model.Time, published int64) {
	r.credit -= skippedCost
	published = s.clock(published)
	newest := &s.last
	if s.withholds() {
		newest = s.withheld
	}
	repeated := source == s.source
	if repeated && source != 0 && s.since != 0 {
		unchanged := p.Code == newest.Code && p.Bits == newest.Bits && p.Text == newest.Text
		if unchanged {
			return // the same observation, published again after a change of schema
		}
	}
	s.source, p.Time = source, millis(source)
	isNew := !repeated && p.Time > newest.Time
	plausible := isNew && p.Time >= max(r.started, published-Hour) && p.Time <= published
	if !plausible {
		p.Time = published
	}
	r.releaseWithheld(s, p.Time)
	sameQuality := s.since != 0 && p.Code == s.last.Code
	carriesUnit := s.unitDue && p.HasValue()
	if sameQuality && !carriesUnit && p.Time >= s.last.Time-2*maxLead {
		if s.rule.Deadband > 0 && s.rule.withinDeadband(s, &p) {
			s.dropWithheld()
			return
		}
		if s.rule.Interval > 0 && p.Time-s.last.Time < s.rule.Interval.Milliseconds() {
			s.withhold(p)
			if !s.waiting {
				s.waiting, r.withholding = true, append(r.withholding, s)
			}
			return
		}
	}
	r.keep(s, p)
}

// releaseWithheld records a withheld sample that nothing followed within the interval: otherwise the
// last change of a variable that then stays quiet would be missing for good.
func (r *recorder) releaseWithheld(s *series, now int64) {
	if s.withholds() && now-s.withheld.Time >= s.rule.Interval.Milliseconds() {
		r.keep(s, *s.withheld)
	}
}

// keep appends a sample, or a gap if it cannot be stored.
func (r *recorder) keep(s *series, p Point) {
	s.dropWithheld()
	lead := s.last.Time - p.Time
	switch {
	case len(p.Text) > MaxText:
		r.gap(s, p.Time, GapTooLong)
	case r.buffered >= r.applied.bufferLimit():
		r.lose(s, p.Time, GapStorage)
	case lead >= maxLead && lead < 2*maxLead:
		r.lose(s, p.Time, GapOverload)
	default:
		if lead >= 0 && lead < maxLead { // with a greater lead, the clock was set back
			p.Time = s.last.Time + 1
		}
		r.status.Samples++
		r.append(s, p)
	}
}

// lose notes that samples of a series were shed.
func (r *recorder) lose(s *series, at int64, code uint16) {
	if r.gap(s, at, code) {
		r.status.Gaps++
		r.status.LastGap = r.refilled
	}
}

// gap appends a gap unless one is open.
func (r *recorder) gap(s *series, at int64, code uint16) bool {
	r.releaseWithheld(s, math.MaxInt64)
	if s.last.IsGap() {
		return false
	}
	r.append(s, Point{Time: max(at, s.last.Time+1, r.started), Code: code})
	return true
}

func (r *recorder) append(s *series, p Point) {
	r.buffer(s, p)
	s.last = p
	r.credit -= 1 - skippedCost
	if s.since == 0 {
		s.since = p.Time
	}
}

// settle does what waits for time to pass, or for the ring to be read up to some point.
func (r *recorder) settle(stopping bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reader.Position() >= r.retiredAt {
		r.release()
	}
	if len(r.retired) == 0 {
		r.released.Store(r.seen)
	}
	r.committed = r.scrapes.settle(r.reader.Position())
	now := r.now()
	if stopping {
		now = math.MaxInt64
	} else if time.Since(r.settled) < time.Second {
		return
	}
	r.settled = time.Now()
	still := r.withholding[:0]
	for _, s := range r.withholding {
		r.releaseWithheld(s, now)
		if s.waiting = s.withholds(); s.waiting {
			still = append(still, s)
		}
	}
	r.withholding = still
	if r.roomFreed.Swap(false) {
		r.admitting = true
		signal(r.wake)
	}
}
