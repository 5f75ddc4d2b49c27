package alerts

import (
	"cmp"
	"slices"
	"strings"
	"time"

	"banyan/devices"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/releases"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// variableProfilesUsed lists the profiles that an SNMP device has detected.
const variableProfilesUsed = "profiles_used"

// addedVariables returns a function that gives the time at which a recent upgrade of the owning
// node added a variable, or zero. The function caches each owner's release history, so use it for
// one evaluation only. It needs no lock.
func (e *engine) addedVariables() func(model.Address) time.Time {
	histories := map[model.NodeID]releases.History{}
	recent := e.Now().Add(-newFor)
	return func(a model.Address) time.Time {
		c, there := e.Tree.Lookup(a.Path)
		if !there || !releases.MayBeNew(c.Schema.Kind, a.Name) {
			return time.Time{}
		}

		owner := subjects.OwnerOf(&c).Node
		history, known := histories[owner]
		if !known {
			history = e.historyOf(&c)
			histories[owner] = history
		}
		if len(history) < 2 || history[len(history)-1].Since.Before(recent) {
			return time.Time{}
		}
		return history.Reached(releases.OfVariable(c.Schema.Kind, a.Name, e.profilesOf(a.Path)))
	}
}

// historyOf returns the versions that the owner of a context has run. If another node does not
// export its /system, only its recent upgrade is known, from the links.
func (e *engine) historyOf(c *tree.Context) releases.History {
	if controller.Own(c) {
		return e.Releases.History()
	}

	for above := c.Path; !above.IsRoot(); {
		above = above.Parent()
		path, _ := above.Child(controller.SystemPath.Base()) // no longer than a path that exists
		system, there := e.Tree.Lookup(path)
		if there && system.Schema.Kind == controller.KindNode && slices.Equal(system.Route, c.Route) {
			if history := releases.HistoryOf(e.latest(path, releases.SystemVariable.Name).Value); history != nil {
				return history
			}
		}
	}

	if upgraded := e.Upgraded(c); upgraded.From != 0 {
		return releases.History{{Release: releases.Release(upgraded.From)}, {Release: releases.Current, Since: upgraded.At.Std()}}
	}
	return nil
}

// profilesOf returns the device that a context is or belongs to, with its profiles.
func (e *engine) profilesOf(path model.Path) releases.Device {
	device, there := e.deviceOf(path)
	if !there {
		return releases.Device{}
	}

	names := cmp.Or(e.latest(device.Path, variableProfilesUsed).Value.Text(), device.SettingNamed(devices.SettingProfile).Text())
	if names == "" && device.Schema.SettingIndex(devices.SettingProfile) < 0 { // its settings are hidden
		return releases.Device{}
	}
	return releases.Device{Kind: device.Schema.Kind, Profiles: strings.Fields(strings.ReplaceAll(names, ",", " "))}
}
