package alerts

import (
	"cmp"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/checks/rule"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	// builtinChecks names the definition below which the alerts of checks are stored.
	builtinChecks = builtin.Checks
	// labelCheck is the label of such an alert that names its check.
	labelCheck = "check"
)

var (
	diskFullPath    = model.MustPath("/alerts/host-disk-full")
	certificatePath = model.MustPath("/alerts/certificate-expiring")
)

// checkState is the extra state of an instance that a check evaluates instead of its definition.
type checkState struct {
	*rule.Rule
	policy       lifecycle.Policy
	part         checks.Part
	memo         checks.Memo // what the check has learned about its part; stored
	presence     presence
	supersededBy *definition // an older built-in definition that raises this variable's alerts instead

	appeared      time.Time // when the check came with an upgrade, until it has passed once; otherwise zero
	applied       bool      // it has been evaluated on its row, and has selected it
	reading       rule.Reading
	state, detail string
	judgedAt      model.Time
	bootSeen      model.Time // since when it has been failing while its device starts
	memory        *rule.Memory
	lastCount     float64 // for a check with a Window: its previous measure during an alert
	loss          loss    // for PartLost
}

// remembers reports whether the check stores anything about its part.
func (c *checkState) remembers() bool { return c.learns() || c.Transient != "true" }

func (c *checkState) learns() bool { return c.Learn != "" || c.Peak || c.Unchanging }

// countsLosses reports whether this is the part-lost check of a device.
func (c *checkState) countsLosses() bool { return c.DeviceCheck == &checks.PartLost }

// measuresAge reports whether the check fails while an event is recent, and measures its age in minutes.
func (c *checkState) measuresAge() bool { return c.Age && c.Below && c.Unit == "min" }

// listed reports whether lists of checks have a row for this one.
func (in *instance) listed() bool {
	c := in.check
	if c.countsLosses() && c.loss.count == "" {
		return false
	}
	if c.Incidental || c.countsFailedPolls() { // nearly every device has them, and they show nothing while it works
		return in.level > rule.OK || in.Active()
	}
	return c.presence == lost || !c.reading.Excluded
}

// unused reports whether the check waits for its part to be in use.
func (c *checkState) unused() bool { return c.Learn != "" && !c.memo.InUse }

// checksDefinition returns the definition of all checks in the scope of a path, or nil if there is none.
func (e *engine) checksDefinition(path model.Path) *definition {
	if d := e.definitions[checks.Beside(path, checks.DefinitionPath)]; d != nil && d.builtin == builtinChecks {
		return d
	}
	return nil
}

// runningChecks is checksDefinition, but nil also for a definition that does not run.
func (e *engine) runningChecks(path model.Path) *definition {
	if d := e.checksDefinition(path); d != nil && d.running() {
		return d
	}
	return nil
}

// olderBuiltin returns the running built-in definition, from before checks existed, that watches a
// variable. One fault must raise only one alert, and routes may refer to that definition. So if
// takesOver is true, the check evaluates that definition's alerts; otherwise the check raises none.
func (e *engine) olderBuiltin(c *tree.Context, variable string) (d *definition, takesOver bool) {
	switch {
	case variable == "used_percent" && c.Schema.Kind == "host.disk":
		d = e.definitions[diskFullPath]
	case variable == "certificate_not_after":
		d = e.definitions[certificatePath]
	}

	runs := d != nil && d.builtin != "" && d.running()
	if !runs || !d.watchesVariable(c.Path, variable) || !checks.Scope(c.Path).IsRoot() {
		return nil, false
	}
	return d, d.unmodified && e.Checks.Quiet(c.Path).IsRoot() && e.runningChecks(c.Path) != nil
}

// leftToCheck reports whether a check decides, or soon may, what d raises for a variable.
func (e *engine) leftToCheck(d *definition, c *tree.Context, variable string) bool {
	if older, takesOver := e.olderBuiltin(c, variable); older != d || !takesOver {
		return false
	}
	rules, availability := e.Checks.Rules(c.Path)
	return availability == checks.Awaited || slices.ContainsFunc(rules, func(r *rule.Rule) bool { return r.Variable == variable })
}

// syncChecks passes tree changes to the checks service, and adds to redo the definitions whose
// checks may have changed.
func (e *engine) syncChecks(delta *tree.Delta, missed bool, redo map[*definition]bool) {
	for _, scope := range e.Checks.Sync(delta, missed) {
		if d := e.checksDefinition(scope); d != nil {
			redo[d] = true
			e.windowsApplied = false // its switch may have changed
		}
	}
	related := slices.DeleteFunc([]*definition{e.checksDefinition(model.Root), e.definitions[diskFullPath], e.definitions[certificatePath]}, func(d *definition) bool { return d == nil })
	if slices.ContainsFunc(related, func(d *definition) bool { return redo[d] }) {
		for _, d := range related {
			redo[d] = true
		}
	}
}

// refreshChecks rebinds the devices whose set of checks has changed.
func (e *engine) refreshChecks(all bool) {
	changed := e.Checks.Changed(all)
	if len(changed) == 0 {
		return
	}
	e.refreshDelayOverrides()
	others := map[*definition]bool{} // binding them anew would skip samples
	for path, d := range e.definitions {
		others[d] = d.builtin != builtinChecks && path != diskFullPath && path != certificatePath
	}
	for _, device := range changed {
		found, _ := e.Tree.Snapshot(device)
		for i := range found {
			e.rebindContext(&found[i], others)
		}
	}
	e.releaseUnbound()
}

// bindAllChecks binds the checks of every device in the scope of a path.
func (e *engine) bindAllChecks(path model.Path) {
	found, _ := e.Tree.Snapshot(checks.Beside(path, controller.DevicesPath))
	for i := range found {
		e.bindChecks(&found[i])
	}
}

// bindChecks attaches the checks of a device or a row to their variables.
func (e *engine) bindChecks(c *tree.Context) {
	all := e.runningChecks(c.Path)
	if all == nil || len(c.Schema.Variables) == 0 || !controller.Own(c) {
		return
	}

	rules, _ := e.Checks.Rules(c.Path)
	for _, r := range rules {
		i := c.Schema.VariableIndex(r.Variable)
		if i < 0 {
			continue
		}
		d := all
		key := r.Key(c.Path)
		k := &checkState{Rule: r, reading: rule.Unread, memory: e.Checks.Memory(c.Path, r)}
		if older, takesOver := e.olderBuiltin(c, r.Variable); takesOver {
			d = older
			key = model.Address{Path: c.Path, Name: r.Variable}.String()
		} else {
			k.supersededBy = older
		}

		k.policy = d.policy
		k.policy.Delay = r.Wait
		k.policy.ClearAfter = r.ClearAfter
		if k.remembers() || k.countsLosses() {
			k.part = e.Checks.Learned.Part(c.Path, r)
			k.memo = e.Checks.Learned.Of(k.part)
		}
		if d.author.sees(e.decider, c.Path, c.Schema.Kind, model.EntryVariable, r.Variable) {
			e.attach(d, key, c, i, k)
		}
	}
}

// belongsToCheck reports whether a check decides the instance, or did before a restart.
func (in *instance) belongsToCheck() bool {
	switch {
	case in.check != nil, in.def.builtin == builtinChecks:
		return true

	// A check that has taken over from an older built-in definition leaves its label on the alert.
	case in.def.builtin != "" && in.onVariable():
		return in.Record != nil && in.Record.Labels[labelCheck] != ""
	}
	return false
}

// releaseCheck pauses or withdraws the alert of a check that has lost its variable. It returns
// false if the caller should release the instance in the usual way.
func (e *engine) releaseCheck(in *instance) (done bool) {
	_, there := e.Tree.Read(model.Address{Path: in.path, Name: in.variable})
	if in.check != nil && !there {
		e.markPartMissing(in.check)
	}
	if !in.def.running() || !in.Record.Open() && !in.activeOrPending() {
		return false
	}

	rules, availability := e.Checks.Rules(in.path)
	at := slices.IndexFunc(rules, func(r *rule.Rule) bool {
		return r.Variable == in.variable && (in.def.builtin != builtinChecks || r.Key(in.path) == in.key)
	})
	gone := at >= 0 && !there
	switch step := e.step(in, nil); {
	case e.endAtGateway(in.path) != "":
		in.Retire(step, e.endAtGateway(in.path))
	case availability == checks.Awaited:
		e.pause(in, "the checks of its device are not known until it answers")
	case availability == checks.SwitchedOff:
		in.Retire(step, "its device was disabled")
	case gone && e.Checks.Expecting(in.path, e.Checks.Learned.Part(in.path, rules[at])) != nil:
		e.pause(in, "its device no longer lists it")
	case gone && e.mayReappear(in):
		e.pause(in, "its variable has not reappeared since a restart")
	default:
		in.Retire(step, "it is no longer watched")
	}
	e.schedule(in)
	return in.Record != nil || in.activeOrPending()
}

// pause makes an instance unknown, which stops its timers.
func (e *engine) pause(in *instance, reason string) {
	in.critical.See(e.now, lifecycle.Unknown)
	in.Observe(e.step(in, nil), lifecycle.Unknown, reason)
	e.setCause(in, e.causeOf(in, lifecycle.Unknown))
}

// CheckStates returns the state of each check at or below a path.
func (s *Service) CheckStates(below model.Path) (states []checks.State) {
	e := s.engine
	e.lock()
	defer e.mu.Unlock()
	e.eachCheck(below, func(in *instance) {
		c := in.check
		if !in.listed() {
			return
		}

		state := checks.State{Rule: c.Rule, Reading: c.reading, Path: in.path, Kind: in.kind, Value: template.Opaque(in.value), State: c.state, Detail: c.detail}
		state.Lost = c.presence == lost && !e.deviceIsDown(c.Rule)
		if c.countsLosses() || c.countsFailedPolls() {
			state.Value = model.Value{}
			state.Detail = cmp.Or(state.Detail, c.loss.count)
		}
		if c.memo.InUse && in.level > rule.OK {
			state.InUse, _ = c.InUse(e.inputOf(in, c.Vars, c.Settings))
		}
		if in.Active() {
			state.Alert = in.Record.ID
		}
		states = append(states, state.Listed(in.quality, in.level > in.alertLevel()))
	})
	return slices.Concat(states, e.goneStates(below), e.delayOverrideStates(below))
}

// eachCheck brings the bindings up to date, and visits each check instance at or below a path.
func (e *engine) eachCheck(below model.Path, visit func(*instance)) {
	e.sync()
	e.refreshChecks(true)
	for path, list := range e.byPath {
		for i := 0; i < len(list) && below.Contains(path); i++ {
			if list[i].check != nil {
				visit(list[i])
			}
		}
	}
	controller.Signal(e.reschedule)
}

// ChecksProblem says why no check can run in the scope of a path, or is empty.
func (s *Service) ChecksProblem(path model.Path) string {
	e := s.engine
	e.lock()
	defer e.mu.Unlock()
	e.sync()
	switch d := e.checksDefinition(path); {
	case d == nil:
		return checks.Missing(path)
	case !d.enabled:
		return d.path.String() + " is disabled"
	default:
		return d.broken
	}
}

// deviceIsDown reports whether a check's device has failed, whatever its values still say. A
// driver may publish some of them before it reports the failure.
func (e *engine) deviceIsDown(r *rule.Rule) bool {
	return e.latest(r.Device, devices.VariableState).Value.Text() != devices.StateOK
}
