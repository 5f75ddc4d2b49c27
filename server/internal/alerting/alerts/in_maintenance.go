package alerts

import (
	"cmp"
	"maps"
	"slices"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/maintenance"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

// windowOf returns the maintenance window that covers an alert. For a check that must not notify,
// it returns the context whose setting silences the check as a pseudo-window, because nodes of
// every release suppress alerts in maintenance. hidden reports whether this masks a real window.
func (e *engine) windowOf(in *instance, open *maintenance.Set) (window model.Path, hidden bool) {
	if in.def.builtin == builtin.IncidentWaiting { // maintenance covers equipment, not a user's page
		return model.Root, false
	}

	window = cmp.Or(open.Covering(e.decider, in.context(), in.path, in.Record.Related()), in.Record.ExpectedIn)
	if in.def.builtin != builtinChecks {
		return window, false
	}
	if quiet := e.Checks.Quiet(in.def.path); !quiet.IsRoot() {
		return quiet, !window.IsRoot()
	}
	return window, false
}

func (e *engine) endOfWindow(path model.Path) model.Time {
	if w := e.windows[path]; w != nil {
		return w.End(e.now)
	}
	return 0
}

// updateWindows finds the windows that are in effect, and applies them to the own alerts.
func (e *engine) updateWindows(rightsChanged bool) {
	all := maintenance.Set(slices.Collect(maps.Values(e.windows)))
	e.allWindows.Store(&all)
	open := *e.findWindows(e.now)
	e.publishWindows(open)
	switch {
	// The first pass also ends the windows that stored alerts name, and that closed while the node
	// was down.
	case !e.windowsApplied:

	// A window covers only what its author may operate.
	case rightsChanged && len(open) > 0:
	case slices.Equal(open, *e.openWindows.Load()):
		return
	}

	e.openWindows.Store(&open)
	e.windowsApplied = true
	for _, in := range e.records {
		if in.Record.Open() {
			e.applyWindows(in)
		}
	}
	e.changed()
}

// phase is where a window stands in its schedule.
type phase struct {
	inEffect   bool
	nextChange model.Time // zero for none
}

// publishWindows sets the variables of the windows whose phase has changed.
func (e *engine) publishWindows(open maintenance.Set) {
	for path, w := range e.windows {
		now := phase{inEffect: slices.Contains(open, w)}
		was, published := e.phases[path]
		overdue := was.nextChange != 0 && was.nextChange <= e.now
		if published && was.inEffect == now.inEffect && !overdue {
			continue
		}
		c, there := e.Tree.Lookup(path)
		if !there || c.Schema.VariableIndex(maintenance.VariableNextChange) < 0 {
			continue
		}

		if now.inEffect {
			now.nextChange = w.End(e.now)
		} else if !w.Open(e.now) { // otherwise it has lost its author
			now.nextChange = w.NextStart(e.now)
		}
		e.phases[path] = now

		var batch tree.Batch
		slot := func(name string) tree.Slot { return c.Slots.First + tree.Slot(c.Schema.VariableIndex(name)) }
		batch.Add(slot(maintenance.VariableInEffect), model.Sample{Value: model.Bool(now.inEffect), Source: e.now})
		batch.Add(slot(maintenance.VariableNextChange), model.Sample{Value: controller.InstantOrNone(now.nextChange), Source: e.now})
		e.Tree.Publish(&batch)
	}
}

// applyWindows updates the maintenance window of an open alert, and that window's end.
func (e *engine) applyWindows(in *instance) {
	r := in.Record
	by, hidden := e.windowOf(in, e.openWindows.Load())
	end := e.endOfWindow(by)
	if !r.ExpectedIn.IsRoot() { // it stays in maintenance, also at a tier that is cut off
		end = 0
	}
	if end != r.MaintenanceEnd || hidden != r.QuietInWindow {
		r.MaintenanceEnd = end
		r.QuietInWindow = hidden
		e.markDirty(in)
	}
	if by != r.Maintenance {
		e.markUnsilenced(in, by)
		e.setMaintenance(in, by)
	}
}

// windowsAt returns the windows that were in effect at a time.
func (e *engine) windowsAt(at model.Time) *maintenance.Set {
	if e.windowsApplied && at == e.now {
		return e.openWindows.Load()
	}
	all := maintenance.Set(slices.Collect(maps.Values(e.windows)))
	return all.HeldAt(e.Tree, e.decider, at)
}

// findWindows computes the windows in effect at a time whose authors still have access, by path.
func (e *engine) findWindows(at model.Time) *maintenance.Set {
	var open maintenance.Set
	for _, w := range e.windows {
		if w.InEffect(at) && w.AuthorPresent(e.Tree, e.decider) {
			open = append(open, w)
		}
	}
	slices.SortFunc(open, func(a, b *maintenance.Window) int { return a.Path.Compare(b.Path) })
	return &open
}
