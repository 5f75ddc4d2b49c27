package subjects

import (
	"slices"
	"strings"

	"banyan/devices"
	"banyan/model"
	"banyan/tree"
)

// This file follows the joins of other nodes, which a mounted device names in devices.SettingJoined. This
// node's own are among its Handovers.

// maxJoined is how many earlier devices are read for one device.
const maxJoined = 16

// noteJoins records the earlier devices that a context continues. mu is held.
func (x *Index) noteJoins(c *tree.Context) {
	if len(c.Route) == 0 || !IsDevice(c.Schema) {
		return
	}
	for text := range strings.SplitSeq(c.SettingNamed(devices.SettingJoined).Text(), ",") {
		if text == "" || len(x.joined[c.Path]) == maxJoined {
			return
		}
		if id, err := model.ParseContextID(text); err == nil && id.Node == c.ID.Node {
			x.joined[c.Path] = append(x.joined[c.Path], id)
		}
	}
}

// joinedHeirOf returns the place of the mounted context that continues a removed device, or one of its
// parts. Both must be in one folder of devices, so that no site can claim the past of another.
func (x *Index) joinedHeirOf(id model.ContextID) (Place, bool) {
	gone, _ := x.tree.Removed(id)
	for heir, all := range x.joinsBeside(gone.Path) {
		for _, earlierID := range all {
			earlier, removed := x.tree.Removed(earlierID)
			row, isBelow := earlier.Path.Below(gone.Path)
			if !removed || !isBelow {
				continue
			}
			if earlierID != id && !x.wasPartOf(&gone, &earlier, heir) {
				continue
			}

			path, err := heir.Join(row)
			place := Place{Path: path, Kind: gone.Kind}
			if c, there := x.tree.Lookup(path); there {
				place.Kind = c.Schema.Kind
			}
			return place, err == nil
		}
	}
	return Place{}, false
}

// wasPartOf reports whether a removed context within the last path of a device was a part of it: it is
// younger than that device, and no other device that has had the path was created in between.
func (x *Index) wasPartOf(gone, device *tree.Tombstone, heir model.Path) bool {
	if gone.Path == device.Path || !IsOlder(device.ID, gone.ID) {
		return false
	}

	present, _ := x.tree.Lookup(heir)
	occupant, _ := x.tree.Lookup(device.Path)
	others := []model.ContextID{present.ID, occupant.ID}
	for _, other := range x.tree.Tombstones(func(at model.Path) bool { return at == device.Path }) {
		others = append(others, other.ID)
	}
	return !slices.ContainsFunc(others, func(other model.ContextID) bool { return IsOlder(device.ID, other) && IsOlder(other, gone.ID) })
}

// joinsBeside returns the joins in the folder of devices that a path lies in. It returns a copy, since the
// tree must not be read while mu is held.
func (x *Index) joinsBeside(path model.Path) map[model.Path][]model.ContextID {
	folder, _ := devicesAbove(path)
	found := map[model.Path][]model.ContextID{}
	x.mu.RLock()
	defer x.mu.RUnlock()
	for heir, earlier := range x.joined {
		if its, _ := devicesAbove(heir); its == folder && x.pointOf(heir) == x.pointOf(path) {
			found[heir] = earlier
		}
	}
	return found
}
