package alerts

import (
	"time"

	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/checks/rule"
)

// ownDelay is what an instance of device-down has in addition if an override gives its device a delay.
type ownDelay struct {
	rule   *rule.Rule
	policy lifecycle.Policy
}

// applyOwnDelay looks the override of an instance up, if that is one of device-down on an own device.
func (e *engine) applyOwnDelay(in *instance) {
	in.own = nil
	isDeviceDown := in.def.path.Base() == builtin.DeviceDown && in.def.path == checks.Beside(in.path, deviceDownPath)
	if in.mounted || !isDeviceDown {
		return
	}
	if r := e.Checks.DownRule(in.path); r != nil {
		in.own = &ownDelay{rule: r, policy: in.def.policy}
		in.own.policy.Delay = r.Wait
	}
}

// refreshOwnDelays follows changes of overrides and tags. A delay that is running keeps its start.
func (e *engine) refreshOwnDelays() {
	if !e.Checks.DownRulesChanged() {
		return
	}
	for path, d := range e.definitions {
		if path.Base() != builtin.DeviceDown {
			continue
		}
		for _, in := range d.instances {
			e.applyOwnDelay(in)
			e.schedule(in)
		}
	}
}

// ownDelayAt is blind.Config.DownDelay.
func (e *engine) ownDelayAt(device model.Path) time.Duration {
	for _, in := range e.byPath[device] {
		if in.own != nil {
			return in.own.policy.Delay
		}
	}
	return 0
}

// ownDelayStates returns a row for each device with a delay of its own, so that lists show the override.
func (e *engine) ownDelayStates(below model.Path) (states []checks.State) {
	for path, d := range e.definitions {
		if path.Base() != builtin.DeviceDown {
			continue
		}
		for _, in := range d.instances {
			if in.own == nil || !in.bound || !below.Contains(in.path) {
				continue
			}

			level := rule.OK
			if in.Active() || in.Verdict() == lifecycle.Raise {
				level = rule.Critical
			}
			state := checks.State{
				Rule: in.own.rule, Reading: rule.Unread, Path: in.path, Kind: in.kind, Value: in.value,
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
