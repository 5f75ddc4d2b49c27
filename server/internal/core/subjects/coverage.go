package subjects

import (
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/tree"
)

// Built-in definitions that apply to every device of a node, and of a tenant. An export that may
// carry their alerts has at least their outline.
const (
	deviceDown = "/alerts/device-down"
	checks     = "/alerts/checks"
)

// Coverage tells whether one user would see the alerts of a device.
type Coverage struct {
	index   *Index
	decider *access.Decider
	who     access.Principal
	whole   map[model.NodeID]bool                // owners of which the user sees all such alerts, through any mount
	partly  map[model.Path]map[model.Path]*entry // the part of Index.central whose alerts may be hidden; filled on demand
}

// Coverage returns the current coverage of a user.
func (x *Index) Coverage(d *access.Decider, who access.Principal) *Coverage {
	c := &Coverage{index: x, decider: d, who: who, whole: map[model.NodeID]bool{}, partly: map[model.Path]map[model.Path]*entry{}}
	if x == nil {
		return c
	}
	x.mu.RLock()
	all := maps.Clone(x.deviceDown)
	x.mu.RUnlock()
	for path, e := range all {
		exported := !e.outline && !e.partial
		visible := d.SeesAllAlerts(who, path) && c.sees(access.EveryAlert(below(e.Root, checks), e.Root))
		c.whole[e.owner] = c.whole[e.owner] || exported && visible
	}
	return c
}

// Includes reports whether the user would see the alerts about a device: those raised by its owner,
// those raised by the nodes above, and the alert of its parent, which replaces the device's own.
func (c *Coverage) Includes(device *tree.Context) bool {
	owner := OwnerOf(device).Node
	if c.index == nil {
		return true
	}
	if !owner.IsZero() && !c.includesCentral(device.Path, owner) {
		return false
	}
	if whole, defined := c.whole[owner]; whole || !defined && owner.IsZero() {
		return true
	}

	includes := func(path model.Path) bool {
		return slices.ContainsFunc(c.index.builtinAlerts(path, owner), c.seesAll)
	}
	if setting := device.SettingNamed("parent"); setting.Type() == model.TypeRef {
		if parent, inside := setting.Ref(); !inside || !includes(parent.Path) {
			return false
		}
	}
	return includes(device.Path)
}

func (c *Coverage) sees(alert access.Entity) bool {
	return c.decider.Decide(access.Question{Principal: c.who, Entity: alert, Need: model.RightView}).Allowed
}

func (c *Coverage) seesAll(alerts []access.Entity) bool {
	return !slices.ContainsFunc(alerts, func(alert access.Entity) bool { return !c.sees(alert) })
}

// includesCentral reports whether the user would see what nodes above a device's owner raise about it.
func (c *Coverage) includesCentral(device model.Path, owner model.NodeID) bool {
	for root := device; !root.IsRoot(); {
		root = root.Parent()
		for path, e := range c.partlySeen(root) {
			watches := e.owner != owner && slices.ContainsFunc(e.Patterns, func(p model.Pattern) bool { return p.MayMatchBelow(device) })
			if watches && !c.sees(entityOf(path, access.Subject{Kind: access.KindOpenAlert, Root: root, Path: device})) {
				return false
			}
		}
	}
	return true
}

func (c *Coverage) partlySeen(root model.Path) map[model.Path]*entry {
	definitions, known := c.partly[root]
	if !known {
		c.index.mu.RLock()
		definitions = maps.Clone(c.index.central[root])
		c.index.mu.RUnlock()
		maps.DeleteFunc(definitions, func(path model.Path, _ *entry) bool { return c.sees(access.EveryAlert(path, root)) })
		c.partly[root] = definitions
	}
	return definitions
}

// watchesMounts reports whether a context is a running definition that is not limited to own contexts.
func watchesMounts(c *tree.Context) bool {
	return c.Schema.Kind == access.KindAlert && c.SettingNamed("enabled").Bool() && c.SettingNamed("mounted").Bool()
}

// builtinAlerts returns the alerts that the owner's built-in definitions would raise for a device:
// one list for the node, and one for the tenant.
func (x *Index) builtinAlerts(device model.Path, owner model.NodeID) (lists [][]access.Entity) {
	x.mu.RLock()
	defer x.mu.RUnlock()
	for at := device; !at.IsRoot(); at = at.Parent() {
		var alerts []access.Entity
		for _, name := range []string{deviceDown, checks} {
			definition := below(at.Parent(), name)
			if e := x.entries[definition]; e != nil && e.owner == owner && !e.partial {
				alerts = append(alerts, entityOf(definition, access.Subject{Kind: access.KindOpenAlert, Root: e.Root, Path: device}))
			}
		}
		if len(alerts) > 0 {
			lists = append(lists, alerts)
		}
	}
	return lists
}

// OwnerOf returns the node that owns a mounted context, and zero for an own one.
func OwnerOf(c *tree.Context) tree.Hop {
	if len(c.Route) == 0 {
		return tree.Hop{}
	}
	return c.Route[len(c.Route)-1]
}
