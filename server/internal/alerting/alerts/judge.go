package alerts

import (
	"math"
	"time"

	"banyan/devices"
	"banyan/internal/condition"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/alerts/template"
	"banyan/server/internal/collection/disks"
	"banyan/server/internal/core/controller"
)

// settleTime is how long after a start the node's own variables may still have initial values.
const settleTime = 15 * time.Second

// judge evaluates the conditions and applies the verdict.
func (e *engine) judge(in *instance) {
	verdict, reason := e.verdict(in)
	if verdict == inapplicable {
		verdict = lifecycle.Clear
		in.critical = lifecycle.Timer{}
		in.recheck = false
		if in.Active() {
			in.Retire(e.step(in, nil), reason)
		}
	} else {
		e.grade(in, verdict, condition.NumberOf(in.value))
	}
	if verdict == lifecycle.Unknown && e.restsOnLastReport(in) {
		verdict = lifecycle.Hold
	}

	if verdict == lifecycle.Unknown && in.becomesUnknown() && e.inputFellSilent(in) {
		reason = lifecycle.InputSilent
	}

	defer e.followEvent(in)
	if in.unchangedBy(verdict) {
		return
	}

	switch r := in.Record; {
	case !in.Active(), verdict == lifecycle.Unknown:

	// Disabling a context is no recovery.
	case verdict != lifecycle.Raise && in.switchedOff():
		in.Retire(e.step(in, nil), in.path.Base()+" was disabled")

	// The data is back, and is itself a problem.
	case verdict == lifecycle.Raise && r.Missing && !in.missing:
		r.Severity = e.severity(in)
		e.describeVariable(in, r)
		r.Limit = in.limit()
		r.Thresholds = in.thresholds()
		in.Worsen(e.step(in, nil), r.Message)
	}

	e.bridgeFailedPolls(in, verdict)
	e.observe(in, verdict, reason)
	// An alert that is about to clear stays behind its root cause, or it would be announced first.
	if in.Active() && verdict != lifecycle.Clear {
		e.setCause(in, e.causeOf(in, verdict))
	}
	e.schedule(in)
}

// restsOnLastReport reports whether an active alert still stands on the last report from before a
// restart, like the alert of a nightly job. The restored value may be older than that report, so it
// can neither raise nor clear an alert.
func (e *engine) restsOnLastReport(in *instance) bool {
	inputReachable := !in.linkDown && !in.missing
	return in.Active() && inputReachable && e.AwaitsReport(model.Address{Path: in.path, Name: in.variable}, e.now)
}

// unchangedBy reports whether a verdict only repeats what the instance knows. Most samples do.
func (in *instance) unchangedBy(verdict lifecycle.Verdict) bool {
	switch {
	case verdict != in.Verdict():
		return false

	// The outage that explains it may be another one now.
	case verdict == lifecycle.Unknown:
		return false
	case !in.Active():
		return true

	// Its conditions were edited.
	case in.Record.Basis != in.basis():
		return false

	// A lack of data and a bad value are different problems.
	case verdict == lifecycle.Raise:
		return in.Record.Missing == in.missing
	}
	return true
}

// observe applies a verdict on a variable or a series. An alert that ends because its conditions
// were changed is withdrawn: the problem itself may be as it was.
func (e *engine) observe(in *instance, verdict lifecycle.Verdict, reason string) {
	if r := in.Record; in.Active() && verdict != lifecycle.Unknown && r.Basis != in.basis() {
		if verdict == lifecycle.Clear && r.Basis != "" {
			what := "its definition was changed"
			if in.check != nil {
				what = "its thresholds were changed"
			}
			in.Retire(e.step(in, nil), what)
		} else {
			r.Basis = in.basis()
			r.Limit = in.limit()
			r.Thresholds = in.thresholds()
			e.markDirty(in)
		}
	}
	if verdict != lifecycle.Unknown {
		in.restored = false
		in.lostAt = 0
	}
	in.Observe(e.step(in, nil), verdict, reason)
}

// hasState reports whether the variable is the state of a device or of a part of the node. That of a
// report describes its schedule instead.
func (in *instance) hasState() bool {
	reportsState := in.traits != nil && in.traits.Status != model.ByQuality && in.traits.Sends != model.SendsReports
	return in.variable == devices.VariableState && (in.device || reportsState)
}

// switchedOff reports whether the variable is a state which says that its context was disabled. A report
// is idle once its schedule is removed.
func (in *instance) switchedOff() bool {
	state := in.value.Text()
	if in.variable == devices.VariableState && in.traits != nil && in.traits.Sends == model.SendsReports {
		return state == devices.StateDisabled || state == "idle"
	}
	return in.hasState() && state == devices.StateDisabled
}

// noEvidence returns the reason why a good sample does not prove a recovery, or "".
func (e *engine) noEvidence(in *instance) string {
	state := in.value.Text()
	switch {
	case in.isEstimate():
		in.recheck = in.Active()
		return "its variable is " + in.quality.String()
	case in.value.IsNone() && !in.def.expectsNull:
		return "its variable has no value"
	case in.hasState() && (state == devices.StateStarting || state == "idle"):
		return "nothing is known of " + in.path.Base() + " since it was started"
	case in.hasState() && state == devices.StateOK && in.kind == "push":
		if messages := e.latest(in.path, "messages"); messages.Quality.Level != model.Good || messages.Value.Int64() == 0 {
			in.recheck = in.Active()
			return "nothing was pushed since the device was started"
		}
	case e.predatesStart(in) && e.within(e.started, settleTime) && in.hasInitialValue():
		in.recheck = true
		return "the node has just started"
	}
	return ""
}

// predatesStart reports whether an instance has an active alert from before the node's start.
func (e *engine) predatesStart(in *instance) bool { return in.Active() && in.Record.Since < e.started }

// hasInitialValue reports whether the variable is one of the node's own, which look good after a
// start before anything was measured.
func (in *instance) hasInitialValue() bool {
	switch {
	case in.path == controller.SystemPath, in.kind == KindDefinition, in.kind == "model":
		return true

	// A link has an explicit "starting" state.
	case in.kind == "link":
		return !in.hasState()
	}
	return false
}

// isEstimate reports whether the variable is a model's result from current but incomplete data. Like
// such a result of a query, it can raise an alert but not clear one.
func (in *instance) isEstimate() bool {
	ofModel := in.kind == "model" && in.check == nil
	return ofModel && !in.missing && in.quality == model.Quality{Level: model.Uncertain}
}

// isProvisional reports whether the variable is an early forecast of a disk, which is judged as if it were good.
func (in *instance) isProvisional() bool {
	return in.variable == disks.VariableDays && in.quality == disks.Provisional
}

// unusable says why the latest sample cannot be judged, or is empty.
func (e *engine) unusable(in *instance) string {
	switch {
	case in.linkDown:
		return "its variable is behind a link that is down"
	case in.suspended():
		in.recheck = in.Active() // which ancestor is down can change
		return "a parent device is down"
	case in.missing && in.Active() && !in.Record.Missing:
		in.recheck = true
		return "no data has arrived for " + in.def.missingFor.String()
	case in.missing:
	case in.quality.Level != model.Good && !in.isEstimate() && !in.isProvisional():
		in.recheck = in.Active()
		return "its variable is " + in.quality.String()
	case in.typ == model.TypeFloat64 && math.IsNaN(in.value.Float64()):
		return "its value is not a number"
	}
	return ""
}

// verdict evaluates the latest sample. The text explains a verdict that is unknown or inapplicable.
func (e *engine) verdict(in *instance) (lifecycle.Verdict, string) {
	d := in.def
	in.recheck = false
	if d.failing == in {
		d.failing = nil
	}
	if in.check != nil {
		return e.checkVerdict(in)
	}

	current := !in.linkDown && in.quality.Level == model.Good
	if d.builtin == builtin.DeviceCutOff && current && in.hasState() {
		return e.cutOffVerdict(in)
	}
	if d.onSuspended && current && in.suspended() {
		if raise, err := e.holds(in, d.when); err == nil && raise {
			return lifecycle.Raise, ""
		}
	}

	if in.staysDown() {
		in.recheck = true
		return lifecycle.Hold, ""
	}

	switch reason := e.unusable(in); {
	case reason != "":
		return lifecycle.Unknown, reason
	case in.missing:
		return lifecycle.Raise, ""

	// Most disks have no forecast, and a clean-up ends one. That does not make its limit blind.
	case in.variable == disks.VariableDays && in.value.IsNone() && !d.expectsNull:
		return inapplicable, "the disk is no longer forecast to fill"
	}
	return e.conditionVerdict(in)
}

// conditionVerdict evaluates the conditions of a definition on a usable sample.
func (e *engine) conditionVerdict(in *instance) (lifecycle.Verdict, string) {
	d := in.def
	raise, err := e.holds(in, d.when)
	clears := !raise
	if err == nil && !raise && d.clear != nil {
		clears, err = e.holds(in, d.clear)
	}

	switch {
	case err != nil && in.value.IsNone():
		return lifecycle.Unknown, "its variable has no value"
	case err != nil:
		if !in.lacksOtherInput && in.path != d.path {
			d.fail(in, "its condition", err)
		}
		return lifecycle.Unknown, "its condition cannot be evaluated"

	// The device's parent may be the real cause.
	case raise && in.isNewDeviceOutage() && e.awaitsParentPoll(in):
		in.recheck = true
		return lifecycle.Hold, ""
	case raise:
		e.followOutage(in)
		return lifecycle.Raise, ""
	}

	switch reason := e.noEvidence(in); {
	case reason != "":
		return lifecycle.Unknown, reason
	case clears && e.awaitsSteadyPolls(in):
		in.recheck = true
		return lifecycle.Hold, ""
	case clears:
		return lifecycle.Clear, ""

	// Hysteresis is for values, not for their absence.
	case in.Active() && in.Record.Missing:
		return lifecycle.Clear, ""
	}
	return lifecycle.Hold, ""
}

// isNewDeviceOutage reports whether raising the alert would make a device a root cause.
func (in *instance) isNewDeviceOutage() bool { return in.def.rootCause && in.device && !in.Active() }

// suspended reports whether the variable belongs to a device that is not polled because its parent
// is down.
func (in *instance) suspended() bool {
	if in.quality.Reason == model.ReasonParent {
		return true
	}
	return in.device && in.variable == devices.VariableState && in.value.Text() == devices.StateSuspended
}

// paused is like instance.suspended, but also true for variables such as polls, which keep a good
// quality while their device is suspended.
func (e *engine) paused(in *instance) bool {
	return in.suspended() || in.device && e.latest(in.path, devices.VariableState).Value.Text() == devices.StateSuspended
}

// holds evaluates a condition on the instance's latest value.
func (e *engine) holds(in *instance, c *condition.OnValue) (bool, error) {
	if holds, decided := c.Quick(in.value); decided {
		return holds, nil
	}
	return c.Holds(e.inputOf(in, c.Vars, c.Settings))
}

// inputOf builds the input of a condition that reads the given other variables and settings.
func (e *engine) inputOf(in *instance, vars, settings []string) *condition.Input {
	in.lacksOtherInput = false
	return &condition.Input{
		Value: template.Opaque(in.value), Previous: template.Opaque(in.previous), Path: in.path, Kind: in.kind, Device: in.device, Now: e.now,
		Vars: e.siblingValues(in, model.EntryVariable, vars), Settings: e.siblingValues(in, model.EntrySetting, settings),
	}
}

// siblingValues reads other variables or settings of the watched context. It omits those that are
// not good, or that the author may not see. For a check, one that the device does not have is null.
func (e *engine) siblingValues(in *instance, sort model.EntrySort, names []string) values {
	if len(names) == 0 {
		return nil
	}
	found := values{}
	for _, name := range names {
		r, there := e.Tree.Read(model.Address{Path: in.path, Name: name})
		isPartlyDecoded := r.Sample.Quality == devices.QualityUndecodable && r.Sample.Value.Type() == model.TypeString
		if in.check != nil && isPartlyDecoded { // a disk stays monitored while its name has the wrong encoding
			r.Sample.Quality = model.QualityGood
		}
		switch {
		case in.check != nil && (!there || r.Sample.Quality.Reason == model.ReasonUnsupported):
			found[name] = model.Value{}
		case !there || r.Setting != (sort == model.EntrySetting) || !in.def.author.sees(e.decider, in.path, in.kind, sort, name):
		case r.Sample.Quality.Level != model.Good:
			in.lacksOtherInput = true
		case r.Setting:
			found[name] = template.Opaque(e.maskedSetting(in.path, name, r.Sample.Value))
		default:
			found[name] = template.Opaque(r.Sample.Value)
		}
	}
	return found
}
