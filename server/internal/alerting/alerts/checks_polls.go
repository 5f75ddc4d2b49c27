package alerts

import (
	"fmt"
	"math"
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/alerting/checks"
	"banyan/server/internal/alerting/checks/rule"
)

// countsFailedPolls reports whether this is the failed-polls check of a device.
func (c *checkState) countsFailedPolls() bool { return c.DeviceCheck == &checks.FailedPolls }

// judgeFailedPolls evaluates the check FailedPolls of a device. Good polls do not publish the state
// again, so the sweep repeats it for as long as it has anything to show.
func (e *engine) judgeFailedPolls(in *instance) (lifecycle.Verdict, string) {
	c := in.check
	device, _ := e.Tree.Lookup(in.path)
	polls := e.Steadiness(device.ID)
	c.reading = rule.Unread
	c.reading.Excluded = !polls.Intermittent && !in.Active()
	if c.reading.Excluded {
		return lifecycle.Clear, ""
	}

	in.recheck = true
	if reason := e.unusable(in); reason != "" {
		return lifecycle.Unknown, reason
	}
	c.reading.Measure = polls.FailedPercent
	c.reading.Held = !polls.Steady
	in.level = c.Level(&c.reading, in.alertLevel())

	parent, _ := dependents.ParentOf(&device)
	above, hasParent := e.Tree.Lookup(parent)
	switch down := slices.ContainsFunc(e.byPath[in.path], (*instance).reportsOutage); {
	case in.level == rule.OK:
		return lifecycle.Clear, ""
	case down && in.Active():
		return lifecycle.Unknown, "its device is down"
	case down, slices.ContainsFunc(e.byPath[in.path], (*instance).reportsPacketLoss):
		return lifecycle.Hold, "another alert of its device reports the fault"
	case hasParent && e.Steadiness(above.ID).Intermittent:
		return lifecycle.Hold, "the polls of its parent fail too"
	}
	return lifecycle.Raise, ""
}

// isDeviceDown reports whether the instance is that of device-down on a device of this node.
func (in *instance) isDeviceDown() bool {
	ownState := in.device && !in.mounted && in.variable == devices.VariableState
	return ownState && in.def.path.Base() == builtin.DeviceDown
}

func (in *instance) reportsOutage() bool { return in.isDeviceDown() && in.Active() }

func (in *instance) reportsPacketLoss() bool {
	return in.check != nil && in.check.Name == "packet-loss" && in.Active()
}

// awaitsSteadyPolls reports whether device-down must stay active although its device has answered,
// because the device keeps failing. A user who has removed the delay wants to hear of every recovery,
// and one who has disabled failed-polls expects the device to be unsteady.
func (e *engine) awaitsSteadyPolls(in *instance) bool {
	if !in.reportsOutage() || in.switchedOff() || in.policy().Delay == 0 {
		return false
	}
	watched := slices.ContainsFunc(e.byPath[in.path], func(other *instance) bool {
		return other.check != nil && other.check.countsFailedPolls() && other.check.Enabled
	})
	return watched && e.pollsOf(in).Relapsing
}

// pollsOf returns how steadily the device of an instance's variable answers.
func (e *engine) pollsOf(in *instance) devices.Steadiness {
	if in.mounted || e.Steadiness == nil {
		return devices.Steadiness{}
	}
	device, _ := e.deviceOf(in.path)
	return e.Steadiness(device.ID)
}

// Ceased implements lifecycle.Witness. The wait for steady polls is no part of a fault.
func (h host) Ceased() model.Time {
	isOfPolls := h.in.isDeviceDown() || h.in.check != nil && h.in.check.countsFailedPolls()
	if !isOfPolls {
		return 0
	}
	if since := h.e.pollsOf(h.in).GoodSince; !since.IsZero() {
		return model.TimeOf(since)
	}
	return 0
}

// followOutage keeps the message of an active device-down true: its cause can change, and so can the
// share of the polls that fail.
func (e *engine) followOutage(in *instance) {
	if in.reportsOutage() && e.latest(in.path, in.variable).Value.Equal(in.value) {
		in.recheck = e.pollsOf(in).Intermittent
		e.renderAgain(in)
	}
}

// stateWithShare returns what the message of device-down says of a state.
func (e *engine) stateWithShare(in *instance, state string) string {
	if !in.isDeviceDown() {
		return state
	}
	if polls := e.pollsOf(in); polls.Intermittent {
		return fmt.Sprintf("%s in about %.0f %% of its polls", state, 10*math.Round(polls.FailedPercent/10))
	}
	return state
}

// describeFailedPolls adds what only the record of polls has to an occurrence of failed-polls.
func (e *engine) describeFailedPolls(in *instance, r *lifecycle.Record) {
	polls := e.pollsOf(in)
	r.Value = "" // the device's state is that of one poll
	if polls.LastError != "" {
		r.Description = lifecycle.Shorten(r.Description+" The last error: "+polls.LastError, lifecycle.MaxMessageBytes)
	}
	if !polls.FailingSince.IsZero() {
		r.Began = model.TimeOf(polls.FailingSince)
	}
}

// bridgeFailedPolls lets the delay of a check run through the brief lapses of a device that keeps failing,
// if the fault is there before and after. Otherwise every check of that device would be late.
func (e *engine) bridgeFailedPolls(in *instance, verdict lifecycle.Verdict) {
	resumes := verdict == lifecycle.Raise && in.Pending() && in.Timer.Paused != 0
	if !resumes || in.check == nil {
		return
	}
	isBrief := e.Now().Sub(in.Timer.Paused.Std()) <= in.policy().Delay/2
	if isBrief && e.pollsOf(in).Relapsing {
		in.Timer.Paused = 0
	}
}
