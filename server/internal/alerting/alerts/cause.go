package alerts

import (
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/alerting/alerts/builtin"
	"banyan/server/internal/alerting/alerts/dependents"
	"banyan/server/internal/alerting/alerts/lifecycle"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/isolation"
	"banyan/server/internal/core/subjects"
	"banyan/server/internal/federation/links"
	"banyan/tree"
)

const (
	// maxGenerations bounds a walk along parents, which a misconfiguration can make circular.
	maxGenerations = 64
	// parentTimeout is how long the alert of a device waits for the next poll of its parent.
	parentTimeout = 2 * time.Minute
)

// dependents returns the subtrees that become unreachable when a link or device is down, and how
// many other devices depend on it.
func (e *engine) dependents(c *tree.Context) (covers []model.Path, affected int) {
	if controller.Own(c) && c.Path.Parent() == controller.LinksPath {
		return dependents.MountedOver(e.Tree, c.Path.Base())
	}
	if controller.Own(c) && c.Schema.Kind == isolation.KindProbe {
		point := isolation.PointOf(c.Path)
		return []model.Path{point}, dependents.DevicesBelow(e.Tree, point)
	}
	if e.parents == nil {
		e.parents = dependents.FindChildren(e.Tree)
	}
	return []model.Path{c.Path}, e.parents.Descendants(c.Path) + e.Topology.Affected(c.Path)
}

// leftToTenant reports whether a definition is link-down, and the link is that of a tenant's probe.
// The tenant has a definition of its own for it, which its routes and users can act on, here or at the
// worker to which it has moved.
func (e *engine) leftToTenant(d *definition, link *tree.Context) bool {
	if d.builtin != "link-down" {
		return false
	}
	probe, is := isolation.ProbeOfLink(e.Tree, link.Path.Base())
	_, shown := e.Tree.Lookup(probe.Context())
	return is && shown || link.SettingNamed(links.SettingMovedTo).Text() != ""
}

// latest returns the current sample of a variable, or the zero sample if there is none.
func (e *engine) latest(path model.Path, name string) model.Sample {
	r, _ := e.Tree.Read(model.Address{Path: path, Name: name})
	return r.Sample
}

// causeOf returns the path whose outage explains an instance's fault or lack of usable input. An
// active root-cause alert that covers this path suppresses the instance's alert.
func (e *engine) causeOf(in *instance, verdict lifecycle.Verdict) model.Path {
	if cause, explained := e.causeFromTopology(in, verdict); explained {
		return cause
	}
	switch {
	case in.def.builtin == builtin.DeviceCutOff:
		return e.downAncestor(in.path)
	case verdict != lifecycle.Unknown && !in.missing:
		return model.Root
	case !in.linkDown && in.quality == model.QualityNoReply && strings.HasPrefix(in.kind, "mqtt."):
		return e.offlinePart(in.path)
	case in.linkDown || !in.suspended():
		return in.path
	}
	return e.downAncestor(in.path)
}

// cutOffVerdict judges the state of a device for device-cut-off. The alert never precedes its root cause.
// It ends without a verdict on the device, which device-down judges once it is polled again.
func (e *engine) cutOffVerdict(in *instance) (lifecycle.Verdict, string) {
	if !in.suspended() {
		if e.predatesStart(in) && in.value.Text() == devices.StateStarting {
			return lifecycle.Unknown, "the node has just started"
		}
		return inapplicable, "it is polled again"
	}

	in.recheck = true // which ancestor is down can change
	cause, _ := e.causeAt(e.downAncestor(in.path))
	own, _ := e.causeAt(in.path)
	switch {
	case in.Active():
		return lifecycle.Hold, ""
	case cause == nil, own != nil:
		return lifecycle.Clear, ""
	}
	return lifecycle.Raise, ""
}

// offlinePart returns the context that reports a path's MQTT device or gateway as down, or else the path.
func (e *engine) offlinePart(start model.Path) model.Path {
	for path := start; !path.IsRoot(); path = path.Parent() {
		status, _ := path.Child(devices.SegmentAvailability) // too long a path gives the root, which has no state
		if state := e.latest(status, devices.VariableState); state.Value.Text() == devices.StateNoResponse && state.Quality == model.QualityGood {
			return status
		}
	}
	return start
}

// downAncestor returns the device that a path is part of or, if that is suspended, the parent that is down.
func (e *engine) downAncestor(start model.Path) model.Path {
	c, there := e.Tree.Lookup(start)
	for path := start; !path.IsRoot() && (!there || !subjects.IsDevice(c.Schema)); {
		path = path.Parent()
		c, there = e.Tree.Lookup(path)
	}
	for range maxGenerations {
		if !there {
			break
		}
		parent, named := dependents.ParentOf(&c)
		if !named || e.latest(c.Path, devices.VariableState).Value.Text() != devices.StateSuspended {
			return c.Path
		}
		c, there = e.Tree.Lookup(parent)
	}
	return start
}

// awaitsParentPoll reports whether a device has stopped answering and its parent has not been
// polled since. The parent may be the root cause, and its children must not be reported one by one
// first. For a device without a parent, the same applies to the devices on the network path to it.
func (e *engine) awaitsParentPoll(in *instance) bool {
	c, there := e.Tree.Lookup(in.path)
	if !there {
		return false
	}
	parent, named := dependents.ParentOf(&c)
	since := e.latest(in.path, devices.VariableStateSince).Value.Time()
	if !named {
		_, doubt := e.explain(in, since)
		return doubt && e.within(since, parentTimeout)
	}
	state := e.latest(parent, devices.VariableState).Value.Text()
	polled := e.latest(parent, devices.VariablePolls).Source
	awaitsPoll := state == devices.StateOK && polled <= since || state == devices.StateStarting
	return awaitsPoll && e.within(since, parentTimeout)
}

// setCause records in an active alert the path whose outage explains it. The root means none.
func (e *engine) setCause(in *instance, behind model.Path) {
	if in.Active() && behind != in.Record.Behind {
		in.Record.Behind = behind
		e.markDirty(in)
		if e.windowsApplied {
			e.applyWindows(in)
		}
	}
}
