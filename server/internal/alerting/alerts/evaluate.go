package alerts

import (
	"context"
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/blind"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	// evaluationPause is the pause after a pass, during which samples accumulate. It bounds the
	// cost of being woken for every published batch.
	evaluationPause = 5 * time.Millisecond
	sweepEvery      = time.Second
	// runsPerPass bounds how long one pass holds the lock.
	runsPerPass = 64
)

// input is the variable that an instance watches, and its latest sample.
type input struct {
	sibling *instance // the next instance on the same slot
	index   int       // in the list of its context
	slot    tree.Slot
	typ     model.Type
	kind    string
	traits  *model.Traits // of the kind; nil until it is bound

	bound, mounted, device bool
	linkDown               bool // the variable is behind a link that is down
	recheck                bool // the verdict depends on something else, and is repeated by the sweep
	missing                bool // no good sample has arrived for missing_for
	typeMismatch           bool // its type does not fit the conditions
	lacksOtherInput        bool // the latest evaluation needed another variable that is not good

	from            uint64 // ring positions below this are older than value
	value, previous model.Value
	storedPrevious  string // previous as it was stored, until the type is known
	quality         model.Quality
	source          model.Time
	lastGoodAt      model.Time // when the latest good sample arrived
}

// evaluate reads the ring of samples as one reader, until ctx ends.
func (e *engine) evaluate(ctx context.Context) error {
	reader := e.Tree.NewReader()
	defer reader.Close()
	reader.ReadFrom(e.start)
	wait, rest := time.NewTimer(0), time.NewTimer(0)
	defer wait.Stop()
	defer rest.Stop()
	for swept := time.Now(); ctx.Err() == nil; {
		e.lock()
		e.skipStall()
		e.sync()
		e.refreshChecks(time.Since(swept) >= sweepEvery)

		// While the disk does not keep up, samples are left in the ring. They conflate there.
		blocked := e.backlog() >= maxBacklog
		more := !blocked && e.consumeRing(reader)
		e.runTimers()
		e.reviewCauses()
		if time.Since(swept) >= sweepEvery {
			e.sweep()
			swept = time.Now()
		}

		pause := sweepEvery - time.Since(swept)
		if len(e.timers) > 0 {
			pause = min(pause, time.Duration(e.timers[0].at-e.now))
		}
		e.mu.Unlock()
		if more {
			continue
		}

		wait.Reset(pause)
		rest.Reset(evaluationPause)
		select {
		case <-rest.C:
		case <-ctx.Done():
		}
		select {
		case <-reader.Wake():
		case <-e.reschedule:
		case <-wait.C:
		case <-ctx.Done():
		}
	}
	return nil
}

// consumeRing evaluates new samples, and reports whether there are more.
func (e *engine) consumeRing(reader *tree.Reader) bool {
	for range runsPerPass {
		run, found := reader.Next()
		if !found {
			return false
		}
		if run.Lapped { // slots may have gone to other contexts
			e.sync()
		}
		for i, slot := range run.Slots {
			if int(slot) >= len(e.bySlot) {
				continue
			}
			for in := e.bySlot[slot]; in != nil; in = in.sibling {
				if run.Lapped {
					e.read(in)
				} else if run.First+uint64(i) >= in.from && !in.linkDown {
					e.sample(in, valueAt(&run, i, in.typ), model.QualityFromCode(run.Quality[i]&^tree.NoValue), run.Source[i])
					if in.blindHandle.Tracked() {
						e.blind.Sample(&in.blindHandle, e.now, model.Sample{Value: in.value, Quality: in.quality, Source: run.Source[i]})
					}
				}
			}
		}
		if e.backlog() >= maxBacklog {
			return false
		}
	}
	return true
}

func valueAt(run *tree.Run, i int, t model.Type) model.Value {
	switch {
	case run.Quality[i]&tree.NoValue != 0:
		return model.Value{}
	case t.IsScalar():
		return model.Scalar(t, run.Bits[i])
	case run.Boxed != nil:
		return run.Boxed[i]
	}
	return model.Value{}
}

// sample applies a sample from the ring.
func (e *engine) sample(in *instance, v model.Value, q model.Quality, source model.Time) {
	same := q == in.quality && v.Equal(in.value) && !in.missing
	isResent := source == in.source && in.isPushed() && v.Equal(in.value) // as a retained message is
	in.source = source
	in.previous = in.baseline(v)
	in.value = v
	in.quality = q
	if q.Level == model.Good && !isResent {
		in.lastGoodAt = e.now
		in.missing = false
	}

	if !same || in.everySample() {
		e.judge(in)
	}
	if in.def.onUnchanged {
		e.awaitChange(in)
	}
	e.repeatFailure(in, true)
	if in.check != nil && in.check.Live {
		e.refreshMessage(in)
	}
	if !same && in.hasNewCause() {
		e.renderAgain(in)
	}
}

// baseline returns the new in.previous for when v arrives. While a delay runs, that stays the value
// from before the change; otherwise the next sample would always end the delay.
func (in *instance) baseline(v model.Value) model.Value {
	switch {
	case (in.Pending() || in.def.onUnchanged) && !in.previous.IsNone():
		return in.previous
	case in.value.IsNone():
		return v
	}
	return in.value
}

// read takes the latest sample from the tree, with staleness applied.
func (e *engine) read(in *instance) {
	from := e.Tree.Head()
	r, there := e.Tree.Read(model.Address{Path: in.path, Name: in.variable})
	if !there {
		return // its tombstone comes with the next pass
	}

	in.from = from
	in.linkDown = false
	if in.mounted {
		overlay, stale := e.Tree.Staleness(in.path)
		in.linkDown = stale && overlay.Before == 0
	}
	if v := r.Sample.Value; !v.Equal(in.value) {
		in.previous = in.baseline(v)
		in.value = v
	}
	in.quality = r.Sample.Quality
	in.source = r.Sample.Source

	if in.lastGoodAt == 0 { // the time without data counts from when it could have arrived
		in.lastGoodAt = e.now
	}
	if in.quality.Level == model.Good && e.within(r.Received, in.def.missingFor) {
		in.lastGoodAt = max(in.lastGoodAt, r.Received)
		in.missing = false
	}
	e.judge(in)

	if in.def.onUnchanged {
		e.awaitChange(in)
	}
	e.repeatFailure(in, false)
	e.blind.Sample(&in.blindHandle, e.now, r.Sample)
}

// sweep does what no sample triggers: missing data, conditions on time or on other variables,
// maintenance windows, and the disposal of closed alerts.
func (e *engine) sweep() {
	e.updateWindows(false)
	elapsed := max(e.now-e.swept, 0)
	e.swept = e.now
	for _, list := range e.byPath {
		for _, in := range list {
			d, missing := in.def, in.missing
			in.lastGoodAt = min(in.lastGoodAt, e.now) // in case the clock was set back
			if d.missingFor > 0 && (in.linkDown || e.paused(in)) {
				in.lastGoodAt = min(in.lastGoodAt+elapsed, e.now) // nothing could have arrived
			} else {
				in.missing = d.missingFor > 0 && (missing || time.Duration(e.now-in.lastGoodAt) >= d.missingFor)
			}
			if e.periodic(in) || in.recheck || missing != in.missing {
				e.judge(in)
			}
			e.repeatFailure(in, false)
		}
	}

	if !e.within(e.lastBlindScan, blind.LookEvery) {
		e.scanBlindLimits()
	}

	e.expireRemoved()

	var closed []*instance
	for _, in := range e.records {
		if in.NoteSetBack(e.now) {
			e.markDirtyDeferred(in)
			e.schedule(in)
		}
		if in.ExpirePeak(e.now) {
			e.markDirtyDeferred(in)
		}
		switch {
		case in.lacksVariable() && in.Record.Open():
			e.release(in)
		case in.def.onEvents && in.Record.Open() && e.hasLostDevice(in):
			in.Retire(e.step(in, nil), "its device was removed")
			e.schedule(in)
		case in.def.onEvents && in.def.running() && in.Active():
			e.updateEventReachability(in)
		}
		if in.Record.Open() && !in.Active() {
			e.setExpectedIn(in, model.Root)
		}
		if in.Disposable(e.step(in, nil), e.logged) {
			closed = append(closed, in)
		}
	}

	e.dispose(closed)
	if len(e.dirty) > 0 {
		controller.Signal(e.write)
	}
	e.publish()
}
