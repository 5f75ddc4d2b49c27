package alerts

import (
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
)

// Topology explains outages from the physical connections between this node's devices. Its methods
// do not block.
type Topology interface {
	// Explain returns the dead device that explains a fault first observed at since, or the root.
	// doubt means that the answer needs polls that are yet to come.
	Explain(at model.Address, since model.Time) (cause model.Path, doubt bool)
	// Affected returns how many devices a dead one cuts off.
	Affected(device model.Path) int
}

// consequences tracks the alerts that the topology attributes to another device's outage. They are
// raised like any other, so that a route that does not get the root cause still gets them, but
// never before the root cause: once their delay has passed, they wait for it and are raised in the
// same pass.
type consequences struct {
	waiting        map[*instance]model.Time // when each began to wait for its root cause
	reviewed       model.Time
	reviewedSerial uint64
}

var _ lifecycle.Gate = host{}

// explain asks the topology for the dead device that explains an instance's fault.
func (e *engine) explain(in *instance, since model.Time) (cause model.Path, doubt bool) {
	onOwnValue := !in.mounted && in.onVariable() && !in.missing
	if !onOwnValue || in.def.everySample { // a change is over before any poll
		return model.Root, false
	}

	cause, doubt = e.Topology.Explain(model.Address{Path: in.path, Name: in.variable}, since)
	if (doubt || !cause.IsRoot()) && in.device {
		if c, there := e.Tree.Lookup(in.path); there {
			if _, named := dependents.ParentOf(&c); named { // a configured parent overrides the topology
				return model.Root, false
			}
		}
	}
	return cause, doubt
}

// causeAt returns the active root-cause alert of a device. If there is none, coming reports whether
// a definition could still raise one.
func (e *engine) causeAt(device model.Path) (active *lifecycle.Record, coming bool) {
	for _, in := range e.byPath[device] {
		if in.def.rootCause && in.Active() {
			return in.Record, false
		}
	}
	return nil, slices.ContainsFunc(e.byPath[device], func(in *instance) bool { return in.def.rootCause })
}

// Waits reports whether an alert that is due may yet turn out to be a consequence, a single
// failed poll or a planned restart.
func (h host) Waits() bool {
	e, in := h.e, h.in
	cause, doubt := e.explain(in, in.Timer.Since)
	unconfirmed := e.awaitsSecondPoll(in) || e.awaitsRestart(in)
	if _, coming := e.causeAt(cause); !coming && !doubt && !unconfirmed {
		return false
	}
	if e.waiting == nil {
		e.waiting = map[*instance]model.Time{}
	}
	if e.waiting[in] == 0 {
		e.waiting[in] = e.now
	}
	// A device has already waited for its neighbours' polls, before its delay began.
	from := e.waiting[in]
	if doubt && in.device && in.def.rootCause {
		from = e.latest(in.path, devices.VariableStateSince).Value.Time()
	}
	return unconfirmed || e.within(from, parentTimeout)
}

// causeFromTopology returns the device whose outage explains an active alert. While that is
// undecided, as after a start or just after the device has recovered, the alert keeps its cause.
func (e *engine) causeFromTopology(in *instance, verdict lifecycle.Verdict) (model.Path, bool) {
	r := in.Record
	if r == nil {
		return model.Root, false
	}

	cause, doubt := e.explain(in, r.Since)
	switch {
	case doubt:
		return r.Behind, !r.Behind.IsRoot()

	// The remaining cases are for ports.
	case in.device:

	// A port that cannot be read keeps its cause while that lasts.
	case verdict == lifecycle.Unknown && e.keepsCause(in):
		return r.Behind, true

	// A port that went down before its neighbour did is a fault of its own.
	case r.Behind != cause && !e.wasDownAt(cause, r.Since):
		return model.Root, false
	}
	return cause, !cause.IsRoot()
}

// keepsCause reports whether the alert of a local port keeps another device as its cause, because
// that device is still down or the node has just started.
func (e *engine) keepsCause(in *instance) bool {
	behind := in.Record.Behind
	if in.mounted || in.suspended() || behind.Contains(in.path) {
		return false
	}
	active, _ := e.causeAt(behind)
	return active != nil || e.within(e.started, settleTime)
}

// wasDownAt reports whether a device has an active root-cause alert that was raised by a time.
func (e *engine) wasDownAt(device model.Path, at model.Time) bool {
	active, _ := e.causeAt(device)
	return active != nil && active.Since <= at
}

// reviewCauses raises the alerts that have waited for a root cause. Once per sweep it also updates
// the causes of active alerts.
func (e *engine) reviewCauses() {
	due := !e.within(e.reviewed, sweepEvery)
	if !due && e.serial == e.reviewedSerial {
		return
	}

	for in := range e.waiting {
		in.Waiting = false
		if in.def.instances[in.key] == in {
			in.Tick(e.step(in, nil))
			e.schedule(in)
		}
		if !in.Waiting {
			delete(e.waiting, in)
		}
	}
	e.reviewedSerial = e.serial
	if !due {
		return
	}

	e.reviewed = e.now
	for _, in := range e.records {
		onOwnVariable := in.bound && !in.mounted
		if !onOwnVariable || !in.Active() || !in.Verdict().Persists() {
			continue
		}

		if in.device || !in.Record.Behind.IsRoot() {
			e.setCause(in, e.causeOf(in, in.Verdict()))
		}
		if n := e.Topology.Affected(in.path); in.def.rootCause && n > in.Record.Affected {
			in.Record.Affected = n
			e.markDirty(in)
		}
	}
}
