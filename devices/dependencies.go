package devices

import (
	"fmt"
	"sync"
	"time"

	"banyan/model"
)

// dependencies tracks which device depends on which parent, and notifies the children when their parent
// goes down or recovers.
type dependencies struct {
	mu       sync.Mutex // guards the rest; no other lock is taken under it
	members  map[model.ContextID]*member
	children map[model.ContextID][]*member
}

// member is one device in the dependency graph.
type member struct {
	instance *instance
	parent   *member
	state    string
	since    model.Time
}

// resolveParents resolves the parent of each device that names one. errs has the devices whose parent is
// missing or forms a cycle.
func resolveParents(wanted []Spec) (parents map[model.ContextID]model.ContextID, errs map[model.ContextID]error) {
	byPath := make(map[model.Path]*Spec, len(wanted))
	for i := range wanted {
		byPath[wanted[i].Path] = &wanted[i]
	}
	up := make(map[*Spec]*Spec)
	parents = map[model.ContextID]model.ContextID{}
	errs = map[model.ContextID]error{}
	for i := range wanted {
		spec := &wanted[i]
		path, named, err := parentOf(spec.Settings)
		if err != nil || !named {
			continue // a malformed setting is reported when settings are resolved
		}
		parent := byPath[path]
		if parent == nil {
			errs[spec.ID] = BadSetting(SettingParent, "the parent device does not exist")
			continue
		}
		up[spec], parents[spec.ID] = parent, parent.ID
	}
	for spec := range up {
		if cycle := describeCycle(spec, up); cycle != "" {
			errs[spec.ID] = BadSetting(SettingParent, "%s", cycle)
			delete(parents, spec.ID)
		}
	}
	return parents, errs
}

// describeCycle describes the parent cycle that a device is part of, or returns "". The text names no
// other device, because the reader may not be allowed to see them.
func describeCycle(spec *Spec, up map[*Spec]*Spec) string {
	at := up[spec]
	for range up {
		switch at {
		case nil:
			return ""
		case spec:
			if up[spec] == spec {
				return "the device is its own parent"
			}
			return "the device is its own parent, through a cycle of other devices"
		}
		at = up[at]
	}
	return ""
}

// parentOf returns the path in the parent setting.
func parentOf(s Settings) (path model.Path, named bool, err error) {
	v := s[SettingParent]
	if v.IsNone() {
		return path, false, nil
	}
	to, inside := v.Ref()
	if !inside || to.Name != "" || to.Path.IsRoot() {
		return path, false, BadSetting(SettingParent, "it must be the path of a device of this node, like /devices/gateway")
	}
	return to.Path, true, nil
}

// arrange replaces the set of devices and their parents. Devices that remain keep their state.
func (f *dependencies) arrange(instances map[model.ContextID]*instance, parents map[model.ContextID]model.ContextID) {
	f.mu.Lock()
	defer f.mu.Unlock()
	members := make(map[model.ContextID]*member, len(instances))
	for id, l := range instances {
		m := f.members[id]
		if m == nil {
			m = &member{}
		}
		m.instance = l
		members[id] = m
	}
	f.members, f.children = members, map[model.ContextID][]*member{}
	for id, m := range members {
		var parent *member
		if up, named := parents[id]; named && members[up] != nil {
			parent = members[up]
			f.children[up] = append(f.children[up], m)
		}
		if parent != m.parent {
			m.parent = parent
			wake(m.instance.wake)
		}
	}
}

// isDown reports whether a device in this state suspends its children. A disabled or misconfigured
// parent does not, because it shows nothing about whether they are reachable.
func isDown(state string) bool {
	return state == StateNoResponse || state == StateFailed || state == StateSuspended
}

// setState records a device's new state and notifies its children. A device that was down and is
// restarted still counts as down until it has been polled.
func (f *dependencies) setState(id model.ContextID, state string, since model.Time) {
	f.mu.Lock()
	defer f.mu.Unlock()
	m := f.members[id]
	if m == nil || state == StateStarting && isDown(m.state) {
		return
	}
	before := m.state
	m.state, m.since = state, since
	if !isDown(before) && !isDown(state) {
		return
	}
	for _, child := range f.children[id] {
		if isDown(state) {
			child.instance.interrupt()
		}
		wake(child.instance.wake)
	}
}

// suspension returns the reason to suspend the device if its parent is down, and otherwise the zero
// fault.
func (f *dependencies) suspension(id model.ContextID) fault {
	f.mu.Lock()
	defer f.mu.Unlock()
	m := f.members[id]
	if m == nil || m.parent == nil || !isDown(m.parent.state) {
		return fault{}
	}
	since := m.parent.since.Std().UTC().Format(time.RFC3339)
	text := fmt.Sprintf("its parent is %s since %s", m.parent.state, since) // omits the parent's path, which the reader may not be allowed to see
	return fault{class: faultSuspended, text: text, since: m.parent.since}
}
