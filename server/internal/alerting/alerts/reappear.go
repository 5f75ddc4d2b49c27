package alerts

import (
	"cmp"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

const (
	// reappearWithin is how long after a start a missing context may still come back, since mirrors
	// are stored asynchronously.
	reappearWithin = 2 * time.Minute
	// rediscoverWithin is how long a device that was restarted may take to show a variable again. One
	// that learns its variables from messages, as over MQTT, has none until the next message.
	rediscoverWithin = 24 * time.Hour
)

// deviceOf returns the device that a path is, or is a part of.
func (e *engine) deviceOf(path model.Path) (tree.Context, bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := e.Tree.Lookup(path); there && subjects.IsDevice(c.Schema) {
			return c, true
		}
	}
	return tree.Context{}, false
}

// mayReappear reports whether an instance's input is probably missing only because the node or its
// device was restarted.
func (e *engine) mayReappear(in *instance) bool {
	device, there := e.deviceOf(in.path)
	switch {
	case in.kind == devices.KindAvailability && !in.mounted: // it is stored, so a user has removed it
		return false
	case !there:
		return in.restored && e.within(e.started, reappearWithin)
	case !in.def.mounted && !controller.Own(&device),
		!in.def.author.sees(e.decider, in.path, cmp.Or(in.kind, device.Schema.Kind), model.EntryVariable, in.variable):
		return false
	}

	state := e.latest(device.Path, devices.VariableState)
	since := e.latest(device.Path, devices.VariableStateSince).Value.Time()
	restarted := in.restored || state.Quality.Level != model.Good || e.within(since, time.Minute)
	if in.lostAt == 0 && restarted {
		in.lostAt = e.now
	}
	return in.lostAt != 0 && e.within(in.lostAt, rediscoverWithin)
}

// endsAtGateway maps the kind of a removed or renamed MQTT device's placeholder context to the
// reason for withdrawing its alerts.
var endsAtGateway = map[string]string{
	mqtt.KindRemoved: "a user removed its device at the gateway",
	mqtt.KindRenamed: "a user renamed its device at the gateway",
}

// endAtGateway returns the reason from endsAtGateway for the MQTT device that contains or contained
// a path, or "".
func (e *engine) endAtGateway(path model.Path) string {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := e.Tree.Lookup(path); there {
			return endsAtGateway[c.Schema.Kind]
		}
	}
	return ""
}

// staysDown reports whether an MQTT device was down before its broker was restarted, and has sent
// nothing since. Such a device is not polled, so it still counts as down.
func (in *instance) staysDown() bool {
	if in.kind != devices.KindAvailability || !in.hasState() || !in.Active() {
		return false
	}
	unreachable := in.linkDown || in.suspended() || in.quality == model.QualityNoReply
	return !unreachable && in.quality.Level != model.Good
}
