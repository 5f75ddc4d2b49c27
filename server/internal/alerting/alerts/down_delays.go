package alerts

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/checks/rule"
)

// delayOverride is the delay that an override sets for device-down on one device.
type delayOverride struct {
	rule   *rule.Rule
	policy lifecycle.Policy
}

// applyDelayOverride looks up the override for an instance of device-down on a local device.
func (e *engine) applyDelayOverride(in *instance) {
	in.delayOverride = nil
	isDeviceDown := in.def.path.Base() == builtin.DeviceDown && in.def.path == checks.Beside(in.path, deviceDownPath)
	if in.mounted || !isDeviceDown {
		return
	}
	if r := e.Checks.DownRule(in.path); r != nil {
		in.delayOverride = &delayOverride{rule: r, policy: in.def.policy}
		in.delayOverride.policy.Delay = r.Wait
	}
}

// refreshDelayOverrides applies changes of overrides and tags. A running delay keeps its start
// time.
func (e *engine) refreshDelayOverrides() {
	if !e.Checks.DownRulesChanged() {
		return
	}
	for path, d := range e.definitions {
		if path.Base() != builtin.DeviceDown {
			continue
		}
		for _, in := range d.instances {
			e.applyDelayOverride(in)
			e.schedule(in)
		}
	}
}

// delayOverrideAt implements blind.Config.DownDelay.
func (e *engine) delayOverrideAt(device model.Path) time.Duration {
	for _, in := range e.byPath[device] {
		if in.delayOverride != nil {
			return in.delayOverride.policy.Delay
		}
	}
	return 0
}

// delayOverrideStates returns a row for each device with an overridden delay, so that lists of
// checks show the override.
func (e *engine) delayOverrideStates(below model.Path) (states []checks.State) {
	for path, d := range e.definitions {
		if path.Base() != builtin.DeviceDown {
			continue
		}
		for _, in := range d.instances {
			if in.delayOverride == nil || !in.bound || !below.Contains(in.path) {
				continue
			}

			level := rule.OK
			if in.Active() || in.Verdict() == lifecycle.Raise {
				level = rule.Critical
			}
			state := checks.State{
				Rule: in.delayOverride.rule, Reading: rule.Unread, Path: in.path, Kind: in.kind, Value: in.value,
				State: checks.StateName(level, in.Verdict() == lifecycle.Unknown, false),
			}
			if in.Active() {
				state.Alert = in.Record.ID
			}
			states = append(states, state.Listed(in.quality, level > rule.OK && !in.Active()))
		}
	}
	return states
}
