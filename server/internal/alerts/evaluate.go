package alerts

import (
	"cmp"
	"context"
	"fmt"
	"strings"
	"time"

	"banyan/condition"
	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerts/lifecycle"
	"banyan/server/internal/controller"
	"banyan/tree"
)

const (
	// evaluationRest is the pause after a pass, in which samples collect. It bounds the cost of
	// being woken for each batch that anybody publishes.
	evaluationRest = 5 * time.Millisecond
	sweepEvery     = time.Second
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

	bound, mounted, device bool
	cut                    bool // behind a link that is down
	recheck                bool // the verdict depends on something else, and is repeated by the sweep
	missing                bool // no good sample has arrived for missing_for
	lacking                bool // the latest evaluation lacked another variable that is not good

	from            uint64 // ring positions below this are older than value
	value, previous model.Value
	quality         model.Quality
	heard           model.Time // when the latest good sample arrived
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
		e.sync()
		// While the disk does not keep up, samples are left in the ring. They conflate there.
		blocked := e.backlog() >= maxBacklog
		more := !blocked && e.consumeRing(reader)
		e.runTimers()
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
		rest.Reset(evaluationRest)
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
				} else if run.First+uint64(i) >= in.from && !in.cut {
					e.sample(in, valueAt(&run, i, in.typ), model.QualityFromCode(run.Quality[i]&^tree.NoValue))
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
func (e *engine) sample(in *instance, v model.Value, q model.Quality) {
	same := q == in.quality && v.Equal(in.value) && !in.missing
	in.value, in.previous, in.quality = v, in.baseline(v), q
	if q.Level == model.Good {
		in.heard, in.missing = e.now, false
	}
	if !same || in.def.everySample {
		e.judge(in)
	}
}

// baseline is what previous becomes when v arrives.
func (in *instance) baseline(v model.Value) model.Value {
	if in.value.IsNone() {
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
	wasCut := in.cut
	in.from, in.cut = from, false
	if in.mounted {
		overlay, stale := e.Tree.Staleness(in.path)
		in.cut = stale && overlay.Before == 0
	}
	if v := r.Sample.Value; !v.Equal(in.value) {
		in.value, in.previous = v, in.baseline(v)
	}
	in.quality = r.Sample.Quality
	if in.heard == 0 || wasCut { // the time without data counts from when it could have arrived
		in.heard = e.now
	}
	if in.quality.Level == model.Good && time.Duration(e.now-r.Received) < in.def.missingFor {
		in.heard, in.missing = max(in.heard, r.Received), false
	}
	e.judge(in)
}

// judge evaluates the conditions and applies the verdict.
func (e *engine) judge(in *instance) {
	verdict, reason := e.verdict(in)
	if verdict == in.Verdict() && verdict != lifecycle.Unknown {
		return
	}
	in.Observe(e.step(in, nil), verdict, reason)
	if in.Active() {
		if behind := e.behind(in, verdict); behind != in.Record.Behind {
			in.Record.Behind = behind
			e.touch(in)
		}
	}
	e.schedule(in)
}

func (e *engine) verdict(in *instance) (lifecycle.Verdict, string) {
	d := in.def
	in.recheck = false
	if d.failing == in {
		d.failing = nil
	}
	switch {
	case in.cut:
		return lifecycle.Unknown, "its variable is behind a link that is down"
	case in.suspended():
		in.recheck = in.Active() // which ancestor is down can change
		return lifecycle.Unknown, "a parent device is down"
	case in.missing:
		return lifecycle.Raise, ""
	case in.quality.Level != model.Good:
		in.recheck = in.Active()
		return lifecycle.Unknown, "its variable is " + in.quality.String()
	}
	raise, err := e.holds(in, d.when)
	clears := !raise
	if err == nil && !raise && d.clear != nil {
		clears, err = e.holds(in, d.clear)
	}
	switch {
	case err != nil && in.value.IsNone():
		return lifecycle.Unknown, "its variable has no value"
	case err != nil:
		if !in.lacking && in.path != d.path {
			d.failing, d.failure = in, shorten(fmt.Sprintf("on %s, a %s: %v", in.key, in.typ, err), maxValueBytes)
		}
		return lifecycle.Unknown, "its condition cannot be evaluated"
	case raise && d.rootCause && in.device && !in.Active() && e.parentInDoubt(in):
		in.recheck = true
		return lifecycle.Hold, ""
	case raise:
		return lifecycle.Raise, ""
	case clears:
		return lifecycle.Clear, ""
	}
	return lifecycle.Hold, ""
}

// suspended reports whether the variable belongs to a device that is not polled because its parent
// is down.
func (in *instance) suspended() bool {
	return in.quality.Reason == model.ReasonParent || in.device && in.variable == devices.VariableState && in.value.Text() == devices.StateSuspended
}

// paused is suspended, for variables such as polls that keep a good quality meanwhile.
func (e *engine) paused(in *instance) bool {
	return in.suspended() || in.device && e.latest(in.path, devices.VariableState).Value.Text() == devices.StateSuspended
}

func (e *engine) holds(in *instance, c *condition.OnValue) (bool, error) {
	if holds, decided := c.Quick(in.value); decided {
		return holds, nil
	}
	in.lacking = false
	return c.Holds(&condition.Input{
		Value: opaque(in.value), Previous: opaque(in.previous), Path: in.path, Kind: in.kind, Device: in.device, Now: e.now,
		Vars: e.neighbours(in, model.EntryVariable, c.Vars), Settings: e.neighbours(in, model.EntrySetting, c.Settings),
	})
}

// neighbours reads other variables or settings of the watched context. Those that are not good, or
// that the author may not see, are left out.
func (e *engine) neighbours(in *instance, sort model.EntrySort, names []string) values {
	if len(names) == 0 {
		return nil
	}
	found := values{}
	for _, name := range names {
		r, there := e.Tree.Read(model.Address{Path: in.path, Name: name})
		switch {
		case !there || r.Setting != (sort == model.EntrySetting) || !in.def.author.sees(e.decider, in.path, in.kind, sort, name):
		case r.Sample.Quality.Level != model.Good:
			in.lacking = true
		default:
			found[name] = opaque(r.Sample.Value)
		}
	}
	return found
}

// describeVariable fills in an occurrence of an alert on a variable.
func (e *engine) describeVariable(in *instance, r *lifecycle.Record) {
	c, there := e.Tree.Lookup(in.path)
	if r.Value = valueText(in.value); in.def.rootCause && there {
		r.Covers, r.Affected = e.dependents(&c)
	}
	r.Behind, r.Missing = e.behind(in, lifecycle.Raise), in.missing
	r.Message = in.def.message.render(func(name string) string {
		switch group, member, _ := strings.Cut(name, "."); group {
		case "path":
			return in.path.String()
		case "name":
			return in.path.Base()
		case "label":
			return cmp.Or(c.Label, in.path.Base())
		case "variable":
			return in.variable
		case "value":
			return r.Value
		case "node":
			return ownerName(&c, e.Name)
		case "unit":
			reading, _ := e.Tree.Read(model.Address{Path: in.path, Name: in.variable})
			return reading.Unit
		case "vars":
			return valueText(e.neighbours(in, model.EntryVariable, []string{member})[member])
		default:
			return valueText(e.neighbours(in, model.EntrySetting, []string{member})[member])
		}
	})
}

func ownerName(c *tree.Context, self string) string {
	if len(c.Route) == 0 {
		return self
	}
	return c.Route[len(c.Route)-1].Name
}

// sweep does what no sample triggers: missing data, conditions on time or on other variables,
// maintenance windows, and the disposal of closed alerts.
func (e *engine) sweep() {
	e.updateWindows(false)
	for _, list := range e.byPath {
		for _, in := range list {
			d, missing := in.def, in.missing
			if d.missingFor > 0 && (in.cut || e.paused(in)) {
				in.heard = e.now
			} else {
				in.missing = d.missingFor > 0 && (missing || time.Duration(e.now-in.heard) >= d.missingFor)
			}
			if d.periodic || in.recheck || missing != in.missing {
				e.judge(in)
			}
		}
	}
	for at, in := range e.records {
		if !in.bound && in.variable != "" && in.Record.Open() {
			e.release(in)
		}
		if in.Disposable(e.step(in, nil), e.logged) {
			in.Record = nil
			delete(e.records, at)
			if e.touch(in); !in.bound {
				delete(in.def.instances, in.key)
			}
		}
	}
	if len(e.dirty) > 0 {
		controller.Signal(e.write)
	}
	e.publish()
}
