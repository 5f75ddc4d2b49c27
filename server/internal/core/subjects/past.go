package subjects

import (
	"cmp"
	"slices"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// This file finds the place of a device's past once its context has left the tree.

// Place is where the past of a device, or of one of its parts, belongs.
type Place struct {
	Path model.Path
	Kind string // empty if it is no longer known
	// Removed means that the context is gone. Otherwise it was handed over or joined, and Path is that of its heir.
	Removed bool
}

// Handovers knows the devices that were handed over at this node.
type Handovers interface {
	// HeirOf returns the place of the context that continues another.
	HeirOf(id model.ContextID) (Place, bool)
	// FormerPaths returns where the contexts at and below a path were at their earlier owners, for the
	// devices whose present path is wanted.
	FormerPaths(below model.Path, wanted func(model.Path) bool) []model.Path
}

// LastPlace returns the place of a device or a part that is not in the tree. It has none if it was withdrawn,
// if the tree has forgotten its removal, or if its path now belongs to another site or tenant. Do not call
// this during a walk.
func (x *Index) LastPlace(id model.ContextID) (Place, bool) {
	if x == nil || x.tree == nil {
		return Place{}, false
	}
	if tombstone, _ := x.tree.Removed(id); x.Handovers != nil && !tombstone.Withdrawn {
		if heir, has := x.Handovers.HeirOf(id); has {
			return heir, true
		}
	}

	place, known := x.PlaceOfRemoval(id)
	if heir, has := x.joinedHeirOf(id); known && has {
		return heir, true
	}
	return place, known
}

// PlaceOfRemoval is LastPlace without handovers and joins.
func (x *Index) PlaceOfRemoval(id model.ContextID) (Place, bool) {
	tombstone, _ := x.tree.Removed(id)
	folder, isOfDevice := devicesAbove(tombstone.Path)
	if tombstone.Withdrawn || !isOfDevice || !x.isOfSameOwner(&tombstone, folder) {
		return Place{}, false
	}
	return Place{tombstone.Path, tombstone.Kind, true}, true
}

// FormerPaths is Handovers.FormerPaths.
func (x *Index) FormerPaths(below model.Path, wanted func(model.Path) bool) []model.Path {
	if x == nil || x.Handovers == nil {
		return nil
	}
	return x.Handovers.FormerPaths(below, wanted)
}

// devicesAbove returns the folder of devices that a path lies in, of any node or tenant. The path of an open
// alert contains that of its subject, and is no device's.
func devicesAbove(path model.Path) (folder model.Path, found bool) {
	for at := path.Parent(); !at.IsRoot(); at = at.Parent() {
		switch at.Base() {
		case "devices":
			folder, found = at, true
		case "alerts":
			found = false
		}
	}
	return folder, found
}

// isOfSameOwner reports whether the surroundings of a removed context are still those of its node and tenant.
func (x *Index) isOfSameOwner(gone *tree.Tombstone, folder model.Path) bool {
	if tenant, there := x.tree.Lookup(folder.Parent()); there && tenant.Path.Parent().Base() == "tenants" && IsOlder(gone.ID, tenant.ID) {
		return false
	}
	if c, there := x.tree.Lookup(folder); there {
		return IsOlder(c.ID, gone.ID)
	}
	var nearest model.ContextID
	for at := folder; nearest.IsZero() && !at.IsRoot(); at = at.Parent() {
		x.tree.Walk(at, nil, func(c *tree.Context) bool {
			nearest = c.ID
			return false
		})
	}
	return nearest.Node == gone.ID.Node
}

// IsOlder reports whether one node has created both contexts, and a before b.
func IsOlder(a, b model.ContextID) bool {
	return a.Node == b.Node && cmp.Or(cmp.Compare(a.Epoch.Ordinal, b.Epoch.Ordinal), cmp.Compare(a.Number, b.Number)) < 0
}

// RemovedBelow returns the tombstones of the devices and parts that were removed at or below a path. It
// reads no context, and tests only the paths of tombstones, whose number the tree limits.
func (x *Index) RemovedBelow(path model.Path) []tree.Tombstone {
	if x == nil || x.tree == nil {
		return nil
	}
	gone := x.tree.Tombstones(func(at model.Path) bool {
		if !path.Contains(at) {
			return false
		}
		_, isOfDevice := devicesAbove(at)
		return isOfDevice
	})
	return slices.DeleteFunc(gone, func(t tree.Tombstone) bool { return len(x.tree.ByID(t.ID)) > 0 })
}

// KeptApart returns the ID of the device at or above a path, and whether its past is kept apart from that of an earlier one.
func KeptApart(t *tree.Tree, path model.Path) (device model.ContextID, isApart bool) {
	for ; !path.IsRoot(); path = path.Parent() {
		if c, there := t.Lookup(path); there && IsDevice(c.Schema) {
			return c.ID, c.SettingNamed(devices.SettingEarlier).Text() != ""
		}
	}
	return device, false
}
