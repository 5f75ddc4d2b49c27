package tally

import "time"

// This file computes the consumption before, within, between and after runs, for each type of Flow.

// bookBefore books the time before a run that follows a hole.
func (f *Flow) bookBefore(r *Run) {
	if f.Type == IntervalEnd {
		f.book(Period{r.First.At.Add(-f.interval), r.First.At}, r.First.Value, r.Doubts, Estimated)
	}
}

// bookAfter books the time from the end of a run to next, when readings are missing in between.
func (f *Flow) bookAfter(r *Run, next time.Time) {
	due := r.Last.At.Add(f.interval)
	valid := next
	if !r.ended.IsZero() {
		valid = earlier(r.ended, next)
	}

	switch {
	case f.Type == IntervalStart:
		f.book(Period{r.Last.At, due}, r.Last.Value, r.Doubts, Estimated)
	case f.Type != Power:
	case !f.periodic:
		f.hold(r, Period{r.Last.At, valid}, 0)
	case valid.Before(due) && r.expired:
		f.hold(r, Period{r.Last.At, due}, 0)
	default:
		f.hold(r, Period{r.Last.At, earlier(valid, due)}, 0)
		f.hold(r, Period{due, valid}, Estimated)
	}
}

func earlier(a, b time.Time) time.Time {
	if b.Before(a) {
		return b
	}
	return a
}

// hold books a time during which the last power of a run held.
func (f *Flow) hold(r *Run, during Period, doubts Doubts) {
	f.book(during, r.Last.Value*during.Length().Hours(), r.Doubts|doubts, 0)
}

// bookPower books the time between two runs of a Power meter.
func (f *Flow) bookPower(a, b *Run) {
	between := Period{a.Last.At, b.First.At}
	switch {
	case !f.periodic || f.missing(between, 1) > 0:
		f.bookAfter(a, b.First.At)
	case a.ended.IsZero() || a.expired:
		f.hold(a, between, 0)
	default: // it failed between two readings that were on time
		f.hold(a, between, Estimated)
	}
}

// bookInterval books the time between two runs of an IntervalEnd or IntervalStart meter.
func (f *Flow) bookInterval(a, b *Run) {
	between := Period{a.Last.At, b.First.At}
	missing := f.missing(between, 1)
	if missing > 0 {
		f.bookAfter(a, b.First.At)
		f.bookBefore(b)
		return
	}

	amount, doubts := b.First.Value, b.Doubts
	if f.Type == IntervalStart {
		amount, doubts = a.Last.Value, a.Doubts
	}
	if missing < 0 { // it may be a repetition
		doubts |= Estimated
	}
	f.book(between, amount, doubts, Estimated)
}

// bookSession books the time between a and b. previous is the run before a.
func (f *Flow) bookSession(a, b, previous *Run) {
	between := Period{a.Last.At, b.First.At}
	from, to := a.Last.Value, b.First.Value
	amount, restarted := to-from, to < from
	if restarted {
		amount = max(to, 0)
	}

	doubts := a.Doubts | b.Doubts | f.sessionHole(between, 1, restarted, !a.ended.IsZero())
	wasRising := from > previous.Last.Value
	if a.Count > 1 { // a rollup does not say how it ended
		wasRising = a.Increase > 0
	}
	if restarted && wasRising {
		doubts |= f.unreadEnd()
	}

	fellSlightly := restarted && to > from/2
	cameBack := from < previous.Last.Value && to >= previous.Last.Value
	switch {
	case (fellSlightly || cameBack) && amount > jumpSpeed*f.rise: // more like a wrong reading than a new session
		doubts |= Reset
	case f.rise > 0 && amount > leftOutSpeed*f.rise:
		doubts |= Jump
	}

	ifCut := Estimated
	if amount == 0 {
		ifCut = 0
	}
	f.book(between, amount, doubts, ifCut)
}

// unreadEnd returns the doubt about a session that may still have been counting at its last reading. A
// meter that sends each change, or is read at least once a minute, leaves none.
func (f *Flow) unreadEnd() Doubts {
	if f.periodic && f.interval > time.Minute+time.Second {
		return Estimated
	}
	return 0
}

// sessionHole returns Partial if missing readings may hide the end of a session, or a whole one.
func (f *Flow) sessionHole(period Period, intervals int64, restarted, interrupted bool) Doubts {
	missing := f.missing(period, intervals)
	hides := missing > 1 || missing == 1 && restarted
	if hides && (f.periodic || interrupted) {
		return Partial
	}
	return 0
}

// bookWithin books the time from the first to the last reading of a rollup.
func (f *Flow) bookWithin(r *Run) {
	missing := f.missing(r.span(), r.Count-1)
	doubts := r.Doubts
	var amount float64

	switch f.Type {
	case Session:
		amount = r.Increase
		restarted := amount != r.Last.Value-r.First.Value
		doubts |= f.sessionHole(r.span(), r.Count-1, restarted, r.Interrupted)
		if restarted && r.Count > 1 && amount > 0 {
			doubts |= f.unreadEnd()
		}
		if restarted && amount > jumpSpeed*f.rise*float64(r.Count-1) {
			doubts |= Reset
		}
	case Power:
		amount = r.Integral
		if r.Interrupted || f.periodic && missing > 0 {
			doubts |= Estimated
		}
	default:
		amount = r.Sum - r.First.Value
		if f.Type == IntervalStart {
			amount = r.Sum - r.Last.Value
		}
		if missing > 0 {
			doubts |= Partial
		} else if missing < 0 {
			doubts |= Estimated
		}
	}
	f.book(r.span(), amount, doubts, Estimated)
}
