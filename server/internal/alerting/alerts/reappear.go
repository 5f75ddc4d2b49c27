package alerts

import (
	"cmp"
	"time"

	"banyan/devices"
	"banyan/devices/mqtt"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/tree"
)

const (
	// reappearWithin is how long after a start a missing context may still come back, since mirrors
	// are written behind.
	reappearWithin = 2 * time.Minute
	// rediscoverWithin is how long a device that was restarted may take to show a variable again. One
	// that learns its variables from messages, as over MQTT, has none until the next message.
	rediscoverWithin = 24 * time.Hour
)

// deviceOf returns the device that a path is, or is a part of.
func (e *engine) deviceOf(path model.Path) (tree.Context, bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := e.Tree.Lookup(path); there && isDevice(c.Schema) {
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
	if in.lost == 0 && restarted {
		in.lost = e.now
	}
	return in.lost != 0 && e.within(in.lost, rediscoverWithin)
}

// endsAtGateway are the reasons for withdrawing the alerts of an MQTT device, by the kind of what is left of it.
var endsAtGateway = map[string]string{
	mqtt.KindRemoved: "a user removed its device at the gateway",
	mqtt.KindRenamed: "a user renamed its device at the gateway",
}

// endAtGateway says what a user has done at a gateway to the MQTT device that a path is or was a part of, or is empty.
func (e *engine) endAtGateway(path model.Path) string {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := e.Tree.Lookup(path); there {
			return endsAtGateway[c.Schema.Kind]
		}
	}
	return ""
}

// staysDown reports whether an MQTT device was down before its broker was restarted, and has not been
// heard since. Nothing polls such a device, so its silence is no news.
func (in *instance) staysDown() bool {
	if in.kind != devices.KindAvailability || !in.hasState() || !in.Active() {
		return false
	}
	unreachable := in.cut || in.suspended() || in.quality == model.QualityNoReply
	return !unreachable && in.quality.Level != model.Good
}
