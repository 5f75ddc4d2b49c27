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
	// readEvery is the recorder's pause between reads, so that publishers need not wake it for each batch.
	readEvery = 10 * time.Millisecond
	// burstSeconds is how many seconds' worth of MaxRate the recorder can save up as credit.
	burstSeconds = 5
	// skippedCost is how much a sample that a rule drops counts against MaxRate.
	skippedCost = 0.1
	// maxLead is how far a burst may push times ahead of the clock, at a millisecond a sample.
	maxLead = 1000
)

// recorder reads the tree's ring into the buffers. A token bucket, credit, holds it to MaxRate. Its
// fields belong to its goroutine.
type recorder struct {
	*Archive
	reader *tree.Reader
	wake   chan struct{}
	resume atomic.Uint64 // the ring's head at the first change of the tree since the last round
	binder

	stalled atomic.Pointer[stall] // one that the recorder has yet to mark

	started     int64
	unread      uint64  // position of the first sample that was not recorded yet
	through     int64   // publication time of the last sample that was read in order
	credit      float64 // samples that may still be recorded
	refilled    time.Time
	jumped      time.Time       // the time to which the clock last jumped
	withholding []*series       // the series that may have a withheld sample
	committed   <-chan struct{} // signals the commit of late samples that a scrape waits for; may be nil
}

func (r *recorder) init(a *Archive) {
	r.Archive = a
	r.wake = make(chan struct{}, 1)
	r.started = a.now()
	r.reader = a.cfg.Tree.NewReaderOn(r.wake)
	_, r.jumped = a.cfg.LastJump()
	r.leftOut = map[model.ContextID]leftOut{}
	r.rates.bySchema = map[model.SchemaHash][]int{}
	r.exactRules = map[Rule]*Rule{}
	// Opening the file, binding a site's variables or a busy CPU can stall the recorder for seconds.
	// Devices are polled meanwhile, so the ring must keep their samples.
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
		r.housekeep(stopping)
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
	if len(r.withholding) > 0 || r.capacityFreed.Load() {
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

// shed releases the ring until there is credit again, and then continues with the latest sample of
// each variable. Publishers never wait for the recorder, and the ring does not grow for it.
func (r *recorder) shed(ctx context.Context) {
	r.reader.Rest()
	sleep(ctx, time.Duration(min(1-r.credit/float64(r.applied.MaxRate), burstSeconds)*float64(time.Second)))
	r.reader.ConflateFrom(r.reader.Position())
}

// drain records what was published before the call. It returns false if it ran out of credit.
func (r *recorder) drain() bool {
	r.unread = r.reader.Position()
	r.handleClockJump()
	r.handleStall()
	r.syncBindings()
	rate := float64(r.applied.MaxRate)
	r.credit = min(r.credit+time.Since(r.refilled).Seconds()*rate, burstSeconds*rate)
	r.refilled = time.Now()
	for head := r.cfg.Tree.Head(); ; {
		run, more := r.reader.Next()
		if !more {
			return true
		}
		r.unread = run.First
		r.syncBindings() // a context is in the tree before its samples are in the ring
		if len(r.retired) > 0 && (run.Lapped || !r.cfg.Tree.Holds(run.First-1)) {
			r.retiredAt = 0 // their slots may belong to others by now
		}
		r.recordRun(&run)
		if !r.reader.Walking() && (r.credit < 0 || run.Next >= head) {
			return r.credit >= 0
		}
	}
}

// recordRun records the samples of one run of the ring.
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
		alreadyTaken := run.First+uint64(i) < s.takenUntil
		if run.Lapped {
			alreadyTaken = run.Versions[i] <= s.takenUntil
		}
		if alreadyTaken {
			continue
		}
		// A lapped reader has missed samples, which needs a gap. The exception is a series before its
		// first sample, which has no value to end. That case is common: the first polls of a whole site
		// come at once, and overtake a recorder that is still binding their variables.
		if published := millis(run.Owner[i]); run.Lapped && s.since != 0 && published-r.through >= s.rule.Interval.Milliseconds() {
			r.recordLoss(s, min(r.through, published-1), GapOverload)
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
	if r.needsCompaction() {
		signal(r.compactWake)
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

// pointAt returns a sample of a run, without a time. For a scalar type t it avoids reading Boxed,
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
				s.waiting = true
				r.withholding = append(r.withholding, s)
			}
			return
		}
	}
	r.storeSample(s, p)
}

// releaseWithheld records a withheld sample if no other sample followed it within the interval.
// Otherwise the last change of a variable that then stays quiet would never be recorded.
func (r *recorder) releaseWithheld(s *series, now int64) {
	if s.withholds() && now-s.withheld.Time >= s.rule.Interval.Milliseconds() {
		r.storeSample(s, *s.withheld)
	}
}

// storeSample appends a sample, or a gap if the sample cannot be stored.
func (r *recorder) storeSample(s *series, p Point) {
	s.dropWithheld()
	lead := s.last.Time - p.Time
	switch {
	case len(p.Text) > MaxText:
		r.gap(s, p.Time, GapTooLong)
	case r.buffered >= r.applied.bufferLimit():
		r.recordLoss(s, p.Time, GapStorage)
	case lead >= maxLead && lead < 2*maxLead:
		r.recordLoss(s, p.Time, GapOverload)
	default:
		if lead >= 0 && lead < maxLead { // with a greater lead, the clock was set back
			p.Time = s.last.Time + 1
		}
		r.status.Samples++
		r.append(s, p)
	}
}

// recordLoss appends a gap for samples that were shed, and counts it in Status.
func (r *recorder) recordLoss(s *series, at int64, code uint16) {
	if r.gap(s, at, code) {
		r.status.Gaps++
		r.status.LastGap = r.refilled
	}
}

// gap appends a gap unless the series already ends with one, and reports whether it did.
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

// housekeep does the work that is due because time has passed or the reader has advanced: it
// releases retired bindings, completes scrapes, and once a second records withheld samples.
func (r *recorder) housekeep(stopping bool) {
	r.mu.Lock()
	defer r.mu.Unlock()
	if r.reader.Position() >= r.retiredAt {
		r.release()
	}
	if len(r.retired) == 0 {
		r.released.Store(r.seen)
	}

	r.committed = r.scrapes.markRecorded(r.reader.Position())
	now := r.now()
	if stopping {
		now = math.MaxInt64
	} else if time.Since(r.lastHousekeeping) < time.Second {
		return
	}
	r.lastHousekeeping = time.Now()
	still := r.withholding[:0]
	for _, s := range r.withholding {
		r.releaseWithheld(s, now)
		if s.waiting = s.withholds(); s.waiting {
			still = append(still, s)
		}
	}
	r.withholding = still
	if r.capacityFreed.Swap(false) {
		r.admitting = true
		signal(r.wake)
	}
}
