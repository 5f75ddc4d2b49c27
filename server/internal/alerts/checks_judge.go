package alerts

import (
	"math"
	"slices"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerts/lifecycle"
	"banyan/server/internal/checks"
	"banyan/server/internal/checks/rule"
)

// inapplicable is the verdict of a check that has nothing to say about its row. It withdraws an alert.
const inapplicable lifecycle.Verdict = 0

// checkVerdict evaluates a check, and notes its state for lists.
func (e *engine) checkVerdict(in *instance) (verdict lifecycle.Verdict, reason string) {
	c := in.check
	in.level, c.judged = rule.OK, e.now
	verdict, reason = e.readCheck(in)
	c.state, c.detail = checks.StateName(in.level, verdict == lifecycle.Unknown, c.Learn != "" && !c.learned), reason
	if !c.Enabled {
		in.level, c.state, c.detail = rule.OK, checks.StateDisabled, ""
		return inapplicable, "its check was disabled"
	}
	if c.yields != nil {
		c.detail = c.yields.path.String() + " raises its alerts"
		return inapplicable, c.detail
	}
	return verdict, reason
}

func (e *engine) readCheck(in *instance) (lifecycle.Verdict, string) {
	c := in.check
	if in.quality.Reason == model.ReasonUnsupported && (!c.KeepAlert || !in.Active()) {
		c.reading.Excluded = true
		return inapplicable, "its device no longer reports the value"
	}
	if reason := e.unusable(in); reason != "" {
		return lifecycle.Unknown, reason
	}
	input := e.inputOf(in, c.Vars, c.Settings)
	var err error
	c.reading, err = c.Evaluate(c.memory, in.heard, input, in.Active())
	if err == nil && !c.reading.Excluded && c.Learn != "" && !c.learned {
		if c.learned, err = c.InUse(input); c.learned || in.Active() { // a crash may have come before it was stored
			c.learned = true
			e.Checks.Learned.Set(c.part, true)
		}
	}
	switch undecided := rule.Undecided(err, input); {
	case err != nil && in.lacking:
		in.recheck = in.followed()
		return lifecycle.Unknown, "another variable that it needs is not good"
	case in.value.IsNone() && (!c.reading.Excluded || in.Active()):
		return lifecycle.Unknown, "its variable has no value"
	case undecided != "":
		return lifecycle.Unknown, undecided
	case err != nil:
		if e.Checks.Quiet(in.path).IsRoot() && c.Enabled { // definition-failing would notify
			in.def.fail(in, "the check "+c.Name, err)
		}
		return lifecycle.Unknown, lifecycle.Shorten("its check cannot be evaluated: "+err.Error(), lifecycle.MaxValueBytes)
	case c.reading.Excluded:
		return inapplicable, "its check no longer applies to it"
	case c.Learn != "" && !c.learned:
		return inapplicable, ""
	}
	switch level := c.Level(&c.reading, in.counted()); {
	case level > rule.OK && e.deviceIsDown(c):
		in.recheck = true
		return lifecycle.Unknown, "the state of its device is not ok"
	case level > rule.OK:
		in.level = level
		if reason := c.HeldBack(c.memory, e.now, func(name string) (*rule.Rule, bool) { return e.checkBeside(in, name) }); reason != "" && !in.Active() {
			in.recheck = true
			return lifecycle.Hold, reason
		}
		return lifecycle.Raise, ""
	case in.Active() && math.IsNaN(c.reading.Measure) && c.Warning.When+c.Critical.When == "":
		return inapplicable, "there is no longer anything to measure"
	case in.Active() && c.Window > 0 && e.within(e.latest(c.Device, devices.VariableStateSince).Value.Time(), c.Window):
		in.recheck = true
		return lifecycle.Unknown, "its count has begun anew"
	case c.ClearAfter > 0:
		return lifecycle.Hold, ""
	}
	return lifecycle.Clear, ""
}

// checkBeside returns a check of an instance's row or device, or nil, and whether it fails.
func (e *engine) checkBeside(in *instance, name string) (found *rule.Rule, fails bool) {
	for _, other := range slices.Concat(e.byPath[in.path], e.byPath[in.check.Device]) {
		if other.check != nil && other.check.Name == name {
			found, fails = other.check.Rule, fails || other.Active() || other.level > rule.OK
		}
	}
	return found, fails
}

// everySample reports whether an unchanged value can change the verdict.
func (in *instance) everySample() bool {
	if c := in.check; c != nil {
		return c.Previous || len(c.Windows) > 0 || len(c.Vars) > 0
	}
	return in.def.everySample
}

// periodic reports whether the sweep has to judge the instance.
func (in *instance) periodic(now model.Time) bool {
	if c := in.check; c != nil {
		return c.Due(time.Duration(now - c.judged))
	}
	return in.def.periodic
}

func (in *instance) policy() *lifecycle.Policy {
	if in.check != nil {
		return &in.check.policy
	}
	return &in.def.policy
}

// basis changes with whatever, other than its input, could end the instance's alert.
func (in *instance) basis() string {
	if c := in.check; c != nil {
		return lifecycle.Digest(c.Basis(&c.reading))
	}
	return in.def.basis
}

// limit is the condition that raises the alert, for its readers.
func (in *instance) limit() string {
	operators, threshold := map[bool]string{false: ">= ", true: "<= "}, in.threshold()
	switch c := in.check; {
	case threshold == "":
		return in.def.limit // which is empty for a check
	case c == nil:
		return "value " + operators[in.def.levels.Below] + threshold
	default:
		return c.Condition(threshold)
	}
}
