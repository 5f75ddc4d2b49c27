package index

import (
	"cmp"
	"maps"
	"slices"

	"banyan/access"
	"banyan/model"
	"banyan/server/internal/core/controller"
	"banyan/server/internal/core/subjects"
	"banyan/tree"
)

// LeftOut returns the nodes that have devices at or below a path which a user may see, but whose
// alerts an export or the user's access rules exclude. For those devices, an empty list of alerts
// does not mean that all is well. The result does not depend on whether any alerts exist.
func (x *Index) LeftOut(d *access.Decider, who access.Principal, path model.Path) []string {
	for at := path; !at.IsRoot(); at = at.Parent() {
		if c, there := x.Tree.Lookup(at); there && subjects.IsDevice(c.Schema) {
			path = at // path was a part of this device
		}
	}
	coverage := x.Subjects.Coverage(d, who)
	nodes := map[string]bool{}
	isDevice, device := map[*model.Schema]bool{}, model.Root
	descend := func(at model.Path) bool { return (at.IsRoot() || at != device) && d.MayMatchBelow(who, at) }
	x.Tree.Walk(path, descend, func(c *tree.Context) bool {
		if _, known := isDevice[c.Schema]; !known {
			isDevice[c.Schema] = subjects.IsDevice(c.Schema)
		}
		if !isDevice[c.Schema] || !controller.Sees(d, who, c) {
			return true
		}
		device = c.Path
		if name := cmp.Or(subjects.OwnerOf(c).Name, x.Name); !nodes[name] && !coverage.Includes(c) {
			nodes[name] = true
		}
		return true
	})
	return slices.Sorted(maps.Keys(nodes))
}
